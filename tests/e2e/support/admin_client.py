"""Single calls of librdkafka's admin client."""
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, ResourceType

from support.cluster import PATIENCE


def admin_call(cluster, method, *arguments):
    """Returns the result of a call that names one resource."""
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap()})
    (future,) = getattr(admin, method)(*arguments).values()
    try:
        return future.result(20 * PATIENCE)
    finally:
        admin.poll(0)


def alter(cluster, topic, **configs):
    entries = [ConfigEntry(key.replace("_", "."), str(value),
                           incremental_operation=AlterConfigOpType.SET)
               for key, value in configs.items()]
    admin_call(cluster, "incremental_alter_configs",
               [ConfigResource(ResourceType.TOPIC, topic, incremental_configs=entries)])
