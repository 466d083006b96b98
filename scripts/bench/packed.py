"""How long does the lab take to read FEMNIST's size in each packed format, and with how much memory? Prints CSV.

    python scripts/bench/packed.py > docs/results/packed.csv

Needs numpy, pyarrow, pillow and scipy, Linux, and 3 GB of disk. The images are made up. The lab has a heap of 2 GB, and takes one step with 8 workers.
"""

import io
import json
import os
import subprocess
import sys
import tempfile
import time

PER_WRITER = 229
FLAGS = {"parquet": "--owners writer", "npz": "--owners writer", "npz for each writer": "--partition owners", "leaf": "", "mat": ""}


def write(kind, count, folder):
    import numpy as np
    import pyarrow as pa
    import pyarrow.parquet as pq
    from PIL import Image
    from scipy.io import savemat

    def png(image):
        Image.fromarray(image).save(file := io.BytesIO(), "PNG", compress_level=1)
        return {"bytes": file.getvalue()}

    x, y, starts = np.full((count, 28, 28), 255, np.uint8), np.arange(count) % 62, range(0, count, PER_WRITER)
    x[:, 10:18, 10:18] = np.random.default_rng(1).integers(0, 256, (count, 8, 8), np.uint8)
    writer = np.arange(count) // PER_WRITER
    if kind == "parquet":
        pq.write_table(pa.table({"image": [png(image) for image in x], "label": y, "writer": writer}), f"{folder}/a.parquet", row_group_size=100)
    elif kind == "npz":
        np.savez(f"{folder}/a.npz", x=x, y=y, writer=writer)
    elif kind == "mat":
        savemat(f"{folder}/a.mat", {"X": x.transpose(1, 2, 0)[:, :, None], "y": y.astype(np.uint8)})
    elif kind == "leaf":
        for first in range(0, len(starts), 100):
            users = {i: {"x": x[i : i + PER_WRITER].reshape(-1, 784).tolist(), "y": y[i : i + PER_WRITER].tolist()} for i in starts[first : first + 100]}
            with open(f"{folder}/{first}.json", "w") as file:
                file.write(json.dumps({"user_data": users}, separators=",:"))
    else:
        for i in starts:
            np.savez(f"{folder}/{i}.npz", x=x[i : i + PER_WRITER], y=y[i : i + PER_WRITER])


if len(sys.argv) > 1:
    # In a process of its own, because a child inherits its parent's peak of memory.
    sys.exit(write(sys.argv[1], int(sys.argv[2]), sys.argv[3]))

print("format,images,cpuSeconds,seconds,peakMegabytes,exitCode")
for kind, count in [*((kind, count) for kind in FLAGS for count in (80_000, 800_000)), ("npz", 1_100_000)]:
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([sys.executable, __file__, kind, str(count), folder], check=True)
        flags = f"--dataset folder:{folder} --out {folder} --image-size 28 --model logistic --workers 8 --steps 1 --threads 1 {FLAGS[kind]}"
        began = time.time()
        lab = subprocess.Popen(["node", "--max-old-space-size=2000", "scripts/lab.mjs", "simulate", *flags.split()], stdout=sys.stderr)
        _, status, used = os.wait4(lab.pid, 0)
        print(f"{kind},{count},{used.ru_utime + used.ru_stime:.0f},{time.time() - began:.0f},{used.ru_maxrss // 1024},{os.waitstatus_to_exitcode(status)}", flush=True)
