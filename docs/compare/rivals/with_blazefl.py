"""Federated averaging in BlazeFL: its server, and its pool of threads with one for each core."""
import threading

import task
import torch
from blazefl.contrib import FedAvgBaseServerHandler, FedAvgUplinkPackage
from blazefl.core import ModelSelector, ThreadPoolClientTrainer, deserialize_model, serialize_model


class Selector(ModelSelector):
    def select_model(self, model_name):
        return task.first_network()


class Clients(ThreadPoolClientTrainer):
    """BlazeFL's own clients for FedAvg have no momentum."""

    def __init__(self):
        self.num_parallels, self.device, self.cache, self.stop_event = task.CORES, "cpu", [], threading.Event()
        self.of_thread = threading.local()

    def worker(self, cid, device, payload, stop_event):
        if not hasattr(self.of_thread, "network"):
            self.of_thread.network = task.Network()
        network = self.of_thread.network
        deserialize_model(network, payload.model_parameters)
        count = task.learn(network, cid)
        return FedAvgUplinkPackage(cid, serialize_model(network), count)

    def uplink_package(self):
        packages, self.cache = self.cache, []
        return packages


torch.set_num_threads(1)
server = FedAvgBaseServerHandler(Selector(), "", None, task.ROUNDS, task.CLIENTS, task.PER_ROUND / task.CLIENTS, "cpu", 100, seed=1)
clients = Clients()
while not server.if_stop():
    clients.local_process(server.downlink_package(), server.sample_clients())
    for package in clients.uplink_package():
        server.load(package)
    task.end_round()
task.report(server.model)
