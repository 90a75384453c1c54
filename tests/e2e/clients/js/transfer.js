// Copies records to another topic in transactions, like transfer.py.
//
//   transfer.js BOOTSTRAP NAME FROM TO
'use strict';

const { Kafka, logLevel } = require('kafkajs');

async function main([bootstrap, name, from, to]) {
  const kafka = new Kafka({ clientId: name, brokers: bootstrap.split(','), logLevel: logLevel.ERROR });
  const consumer = kafka.consumer({ groupId: name, sessionTimeout: 6000, rebalanceTimeout: 10000,
    maxWaitTimeInMs: 200, readUncommitted: false });
  const producer = kafka.producer({ transactionalId: name, idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  await consumer.connect();
  await consumer.subscribe({ topics: [from], fromBeginning: true });
  const move = async (partition, messages) => {
    const transaction = await producer.transaction();
    await transaction.send({ topic: to, messages: messages.map(({ value }) => ({ value, partition })) });
    const offset = String(Number(messages.at(-1).offset) + 1);
    await transaction.sendOffsets({ consumerGroupId: name,
      topics: [{ topic: from, partitions: [{ partition, offset }] }] });
    await transaction.commit();
  };
  await consumer.run({
    autoCommit: false,
    eachBatchAutoResolve: false,
    eachBatch: async ({ batch, resolveOffset, heartbeat }) => {
      for (let first = 0; first < batch.messages.length; first += 10) {
        const some = batch.messages.slice(first, first + 10);
        await move(batch.partition, some);
        resolveOffset(some.at(-1).offset);
        await heartbeat();
      }
    },
  });
}

main(process.argv.slice(2)).catch((failure) => {
  console.error(failure);
  process.exit(1);
});
