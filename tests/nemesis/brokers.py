"""The cluster that the faults meet: as in the end-to-end tests, but each broker on its own network."""
from disks import Disk
from names import Names, name
from network import Network, address
from preloaded import Preloaded
from share_groups import BROKER_SETTINGS
from support.cluster import Broker, Cluster
from tools.cluster.broker import address_settings
from tools.cluster.ports import HOST, free_ports

CLIENT_PORT, CONTROL_PORT = 29092, 29093  # In namespaces where nobody else is.


class NemesisCluster(Cluster):
    """Four brokers, in namespaces and on small disks where the machine allows. The last one is no
    founder, and is there so that partitions have somewhere to move to.
    """

    def __init__(self, folder, means, minutes, count=4):
        self.folder = folder
        nodes = range(1, count + 1)
        self.network = Network(nodes) if means.links else None
        self.names = Names(folder, nodes) if means.links else None
        self.disks, self.preloaded = {}, {}
        places = self._places(nodes)
        self.founders = tuple(nodes)[:-1]
        voters = ",".join(f"{n}@{name(n) if self.names else places[n][0]}:{places[n][2]}" for n in self.founders)
        self.brokers = {}
        for node, (host, port, control) in places.items():
            data = folder / f"broker-{node}"
            if means.disks:
                self.disks[node] = Disk(data, minutes)
            settings = {
                "node.id": node,
                **address_settings("PLAINTEXT", port, voters, host),
                "garam.control.listener": f"{host}:{control}",
                "log.dirs": data,
                **BROKER_SETTINGS,
            }
            broker = self.brokers[node] = Broker(folder, node, port, settings)
            broker.host = host
            if self.network:
                broker.enter += self.network.enter_command(node)
            if means.preloaded:
                self.preloaded[node] = Preloaded(folder / f"preloaded-{node}")
                broker.enter += self.preloaded[node].command()

    def _places(self, nodes):
        """{node: (host, client port, control port)}."""
        if self.network:
            return {node: (address(node), CLIENT_PORT, CONTROL_PORT) for node in nodes}
        ports = free_ports(2 * len(nodes))
        return {node: (HOST, ports.pop(), ports.pop()) for node in nodes}

    def retire(self, node):
        """Stops a broker for good; returns its code."""
        return self.brokers.pop(node).terminate()

    def addresses(self):
        return [(broker.host, broker.port) for broker in self.brokers.values()]

    def close(self):
        super().close()
        if self.network:
            self.names.close()
            self.network.close()
