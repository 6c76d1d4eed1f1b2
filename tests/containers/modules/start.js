// Starts the module, prints its address, and stops it when standard input ends.
const { KafkaContainer } = require("@testcontainers/kafka");

(async () => {
  const kafka = await new KafkaContainer(process.argv[2]).withKraft().start();
  console.log(`ready at ${kafka.getHost()}:${kafka.getMappedPort(9093)}`);
  for await (const _ of process.stdin);
  await kafka.stop();
})();
