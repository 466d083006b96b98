"""Federated averaging in Flower's simulation, which runs clients in one process of Ray for each core."""
import task
import torch
from flwr.app import ArrayRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import FedAvg
from flwr.simulation import run_simulation

client, server = ClientApp(), ServerApp()


@client.train()
def train(message, context):
    torch.set_num_threads(1)
    network = task.own_network()
    network.load_state_dict(message.content["arrays"].to_torch_state_dict())
    count = task.learn(network, context.node_config["partition-id"])
    content = RecordDict({"arrays": ArrayRecord(network.state_dict()), "metrics": MetricRecord({"num-examples": count})})
    return Message(content, reply_to=message)


def after_round(number, arrays):
    if number > 0:
        task.end_round()


@server.main()
def main(grid, context):
    network = task.first_network()
    strategy = FedAvg(task.PER_ROUND / task.CLIENTS, fraction_evaluate=0.0, min_train_nodes=task.PER_ROUND, min_available_nodes=task.CLIENTS)
    result = strategy.start(grid, ArrayRecord(network.state_dict()), task.ROUNDS, evaluate_fn=after_round)
    network.load_state_dict(result.arrays.to_torch_state_dict())
    task.report(network)


ray = {"num_cpus": task.CORES, "_node_ip_address": "127.0.0.1"}
run_simulation(server, client, task.CLIENTS, backend_config={"init_args": ray, "client_resources": {"num_cpus": 1, "num_gpus": 0}})
