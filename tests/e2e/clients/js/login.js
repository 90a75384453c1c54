// Writes a record over TLS, reads it in a group and prints it.
//
//   login.js BOOTSTRAP TOPIC CA MECHANISM USER SECRET
//
// SECRET is a password or a token. For the mechanism "certificate" it is a PEM file.
'use strict';

const fs = require('fs');
const { Kafka, logLevel } = require('kafkajs');

async function main([bootstrap, topic, authority, mechanism, username, secret]) {
  const settings = { brokers: bootstrap.split(','), logLevel: logLevel.NOTHING,
    // By default the client re-authenticates 10 s before a session ends, and the test's are shorter.
    reauthenticationThreshold: 1000, ssl: { ca: fs.readFileSync(authority) } };
  if (mechanism === 'certificate') {
    settings.ssl.key = settings.ssl.cert = fs.readFileSync(secret);
  } else {
    settings.sasl = { mechanism: mechanism.toLowerCase(), username, password: secret,
      oauthBearerProvider: async () => ({ value: secret }) };
  }
  const kafka = new Kafka(settings);
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic, messages: [{ value: 'hello' }] });
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 200 });
  await consumer.connect();
  await consumer.subscribe({ topics: [topic], fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => {
      console.log(message.value.toString());
      process.exit(0);
    },
  });
}

main(process.argv.slice(2)).catch((failure) => {
  console.error(failure);
  process.exit(1);
});
