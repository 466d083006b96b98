"""Federated averaging in pfl-research. For several cores, torchrun starts this once for each."""
import numpy as np
import task
import torch
from pfl.aggregate.simulate import SimulatedBackend
from pfl.aggregate.weighting import WeightByDatapoints
from pfl.algorithm.base import NNAlgorithmParams
from pfl.algorithm.federated_averaging import FederatedAveraging
from pfl.callback.base import TrainingProcessCallback
from pfl.data.dataset import Dataset
from pfl.data.federated_dataset import FederatedDataset
from pfl.data.sampling import get_user_sampler
from pfl.hyperparam.base import NNEvalHyperParams, NNTrainHyperParams
from pfl.internal.ops import get_ops
from pfl.metrics import Metrics
from pfl.model.pytorch import PyTorchModel
from torch.nn import functional as F


class Clock(TrainingProcessCallback):
    def after_central_iteration(self, aggregate_metrics, model, *, central_iteration):
        task.end_round()
        return False, Metrics()


def shuffled(client):
    images, labels = task.examples(client)
    order = torch.randperm(len(labels))
    return Dataset((images[order], labels[order]))


torch.set_num_threads(1)
np.random.seed(1)
network = task.first_network()
network.loss = lambda images, labels: F.cross_entropy(network.train()(images), labels)
network.metrics = lambda images, labels: {}
model = PyTorchModel(network, task.optimizer, torch.optim.SGD(network.parameters(), 1.0))
order = np.random.permutation(task.CLIENTS).tolist()
# With the number of images of each client, pfl-research gives each process about the same work.
clients = FederatedDataset(shuffled, get_user_sampler("minimize_reuse", order), dict(enumerate(task.SIZES)))
FederatedAveraging().run(
    algorithm_params=NNAlgorithmParams(task.ROUNDS, evaluation_frequency=task.ROUNDS, train_cohort_size=task.PER_ROUND, val_cohort_size=0),
    backend=SimulatedBackend(clients, None, postprocessors=[WeightByDatapoints()]),
    model=model,
    model_train_params=NNTrainHyperParams(
        local_num_epochs=1, local_learning_rate=task.config["learningRate"], local_batch_size=task.config["batchSize"]
    ),
    model_eval_params=NNEvalHyperParams(local_batch_size=None),
    callbacks=[Clock()],
    send_metrics_to_platform=False,
)
if get_ops().distributed.global_rank == 0:
    task.report(network)
