"""A minimal Kafka client that shows what libraries hide: error codes, raw batches and malformed requests.

    with wire.Connection(9092) as connection:
        assert connection.produce("orders", 0, wire.batch([b"value"])).error == wire.NONE
        connection.call("DeleteGroups", 2, groups_names=["readers"])
"""
from tools.cluster.wire.codec import Message, api_key
from tools.cluster.wire.connection import (CLIENT_ID, Connection, ConnectionLost, Metadata, Partition, Produced,
                                           only_partition, request_frame)
from tools.cluster.wire.encoding import MalformedResponse, Reader, array, string
from tools.cluster.wire.record_batches import (CODECS, Batch, batch, batch_of, batches, crc32c, crc_is_right, record,
                                               records)

__all__ = ["CLIENT_ID", "CODECS", "Batch", "Connection", "ConnectionLost", "MalformedResponse", "Message", "Metadata",
           "Partition", "Produced", "Reader", "api_key", "array", "batch", "batch_of", "batches", "crc32c",
           "crc_is_right", "only_partition", "record", "records", "request_frame", "string"]

GROUP, TRANSACTION = 0, 1  # The kinds of coordinators.

# Error codes.
NONE = 0
OFFSET_OUT_OF_RANGE = 1
CORRUPT_MESSAGE = 2
UNKNOWN_TOPIC_OR_PARTITION = 3
LEADER_NOT_AVAILABLE = 5
NOT_LEADER_OR_FOLLOWER = 6
MESSAGE_TOO_LARGE = 10
INVALID_TOPIC = 17
UNSUPPORTED_VERSION = 35
TOPIC_ALREADY_EXISTS = 36
INVALID_PARTITIONS = 37
INVALID_REPLICATION_FACTOR = 38
INVALID_RECORD = 87
