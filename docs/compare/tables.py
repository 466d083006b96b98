"""Compares the lab's models of tables with those of scikit-learn, which gets the same training rows in one place, and the same test rows.

python3 docs/compare/tables.py FOLDER            writes the tables that are no examples of the lab
npx tsx scripts/tools/compare-tables.mts FOLDER  trains the lab
python3 docs/compare/tables.py FOLDER            trains scikit-learn, and prints both
"""
import json
import sys
from pathlib import Path

import numpy as np
import pandas as pd
from sklearn import datasets
from sklearn.compose import make_column_transformer
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LinearRegression, LogisticRegression
from sklearn.metrics import accuracy_score, r2_score
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler

folder = Path(sys.argv[1])


def write_tables():
    folder.mkdir(parents=True, exist_ok=True)
    tables = {
        "iris": datasets.load_iris(return_X_y=True),
        "digits": datasets.load_digits(return_X_y=True),
        "diabetes": datasets.load_diabetes(return_X_y=True, scaled=False),
        "noisy": datasets.make_classification(1000, 60, n_informative=5, n_redundant=45, flip_y=0.2, random_state=0),
        "large-classes": datasets.make_classification(100_000, 30, n_informative=15, n_redundant=10, n_classes=4, random_state=0),
        "large-number": datasets.make_regression(100_000, 30, n_informative=20, effective_rank=5, tail_strength=0.1, noise=0.1, random_state=0),
    }
    for name, (x, y) in tables.items():
        pd.DataFrame(x).add_prefix("x").assign(target=y).to_csv(folder / f"{name}.csv", index=False, float_format="%.6g")


def compared(run):
    table = pd.read_csv(folder / run["file"])
    x, y = table[run["columns"]], table[run["label"]]
    for date in run["dates"]:
        x = x.assign(**{date: (pd.to_datetime(x[date]) - pd.Timestamp(0)).dt.days})
    numbers = list(x.select_dtypes("number"))
    model = make_pipeline(
        make_column_transformer(
            (make_pipeline(SimpleImputer(add_indicator=True), StandardScaler()), numbers),
            (OneHotEncoder(handle_unknown="ignore"), [name for name in x if name not in numbers]),
        ),
        LinearRegression() if run["isNumber"] else LogisticRegression(max_iter=1000),
    ).fit(x.iloc[run["train"]], y.iloc[run["train"]])
    truth, theirs = y.iloc[run["test"]], model.predict(x.iloc[run["test"]])
    score = r2_score if run["isNumber"] else lambda a, b: accuracy_score(a.astype(str), np.array(b).astype(str))
    return {
        **{key: run[key] for key in ["name", "owners", "seconds"]},
        "lab": 100 * score(truth, run["answers"]),
        "scikit-learn": 100 * score(truth, theirs),
    }


if not (folder / "runs.json").exists():
    write_tables()
else:
    runs = pd.DataFrame([compared(run) for run in json.loads((folder / "runs.json").read_text())])
    runs["difference"] = runs["lab"] - runs["scikit-learn"]
    groups = runs.groupby(["name", "owners"], sort=False)
    print(groups.mean().assign(**{"its standard error": groups["difference"].sem(), "seeds": groups.size()}).round(2).to_string())
