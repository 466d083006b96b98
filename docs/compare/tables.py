"""Compares the lab, federated over four owners, with scikit-learn, which has all rows in one place. Both get 75 % of a table and are scored on the rest.

FOLDER has the files of PUBLIC; docs/guides/tabular-data.md says where they are from. Those that are missing are skipped.

python3 docs/compare/tables.py FOLDER            writes the splits
npx tsx scripts/tools/compare-tables.mts FOLDER  trains the lab
python3 docs/compare/tables.py FOLDER            trains scikit-learn, and prints both
"""
import json
import sys
from pathlib import Path

import pandas as pd
from sklearn import datasets
from sklearn.compose import make_column_transformer
from sklearn.ensemble import HistGradientBoostingClassifier, HistGradientBoostingRegressor
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LinearRegression, LogisticRegression
from sklearn.metrics import accuracy_score, r2_score
from sklearn.model_selection import GridSearchCV, ShuffleSplit, train_test_split
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler

PUBLIC = {"housing": "median_house_value", "insurance": "charges", "diamonds": "price", "concrete": "strength", "credit": "default"}
BUILT_IN = ["digits", "breast_cancer", "diabetes", "wine", "iris"]
SEEDS = 3
folder = Path(sys.argv[1]) / "splits"


def write_splits():
    folder.mkdir(parents=True, exist_ok=True)
    tables = [(name, pd.read_csv(file), label) for name, label in PUBLIC.items() if (file := folder.parent / f"{name}.csv").exists()]
    tables += [(name, getattr(datasets, f"load_{name}")(as_frame=True).frame, "target") for name in BUILT_IN]
    splits = []
    for name, table, label in tables:
        for seed in range(SEEDS):
            for part, rows in zip(["train", "test"], train_test_split(table, test_size=0.25, random_state=seed)):
                rows.to_csv(folder / f"{name}-{seed}-{part}.csv", index=False)
            splits.append({"id": f"{name}-{seed}", "name": name, "label": label, "isNumber": table[label].nunique() > 10})
    (folder / "splits.json").write_text(json.dumps(splits))


def compared(run):
    train, test = (pd.read_csv(folder / f"{run['id']}-{part}.csv") for part in ["train", "test"])
    y, truth = train.pop(run["label"]), test.pop(run["label"])
    numbers = list(train.select_dtypes("number"))
    encoder = make_column_transformer(
        (make_pipeline(SimpleImputer(add_indicator=True), StandardScaler()), numbers),
        (OneHotEncoder(handle_unknown="ignore", sparse_output=False), [name for name in train if name not in numbers]),
    )
    if run["isNumber"]:
        score, linear, trees = r2_score, LinearRegression(), HistGradientBoostingRegressor(random_state=0)
    else:
        score, linear, trees = accuracy_score, LogisticRegression(max_iter=1000), HistGradientBoostingClassifier(random_state=0)
    boosting = GridSearchCV(trees, {"max_depth": [3, None]}, cv=ShuffleSplit(1, test_size=0.2, random_state=0))
    answers = {name: make_pipeline(encoder, model).fit(train, y).predict(test) for name, model in [("linear", linear), ("boosting", boosting)]}
    answers["lab"] = [float(answer) for answer in run["answers"]]
    return {"name": run["name"], "share of MLP": run["model"] == "mlp-ple", **{name: 100 * score(truth, own) for name, own in answers.items()}}


if not (folder / "runs.json").exists():
    write_splits()
else:
    runs = pd.DataFrame([compared(run) for run in json.loads((folder / "runs.json").read_text())])
    print(runs.groupby("name", sort=False).mean().round(2).to_string())
