"""Adds pickles of this Python and NumPy to cifar-python.fixture.json. Run it in this folder, with Python 2.7 and with Python 3."""
import base64, json, os, sys, zlib
import numpy as np

try:
    import cPickle as pickle
except ImportError:
    import pickle

FILE = 'cifar-python.fixture.json'
fixture = json.load(open(FILE)) if os.path.exists(FILE) else {}
# The pixels of officialPixel in cifar.fixture.ts.
data = np.array([[(7 * r + 31 * (k // 1024) + k % 1024) % 256 for k in range(3072)] for r in range(3)], np.uint8)
for protocol in range(2, pickle.HIGHEST_PROTOCOL + 1):
    for order in 'CF' if protocol == pickle.HIGHEST_PROTOCOL else 'C':
        batch = {'batch_label': 'a batch', 'labels': [9, 0, 4], 'data': data.copy(order), 'filenames': ['a.png'] * 3}
        # A copy that was loaded with encoding='bytes' has such keys.
        if protocol == 2:
            batch = {key.encode(): value for key, value in batch.items()}
        packer = zlib.compressobj(9, zlib.DEFLATED, 31)
        packed = packer.compress(pickle.dumps(batch, protocol)) + packer.flush()
        name = 'Python %d with NumPy %s, protocol %d, order %s' % (sys.version_info[0], np.__version__, protocol, order)
        fixture[name] = base64.b64encode(packed).decode()
with open(FILE, 'w') as file:
    file.write(json.dumps(fixture, indent=2, sort_keys=True, separators=(',', ': ')) + '\n')
