// What javascript_clients_test.py does with kafkajs. It exits 0 if everything was as expected.
// usage, in the folder that has node_modules: node kafkajs.mjs SCENARIO BOOTSTRAP
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import readline from "node:readline";

const require = createRequire(`${process.cwd()}/`);
const { CompressionTypes, ConfigResourceTypes, Kafka, logLevel } = require("kafkajs");
const IS_VERSION_1 = require("kafkajs/package.json").version.startsWith("1.");
const REPEATED_HEADER = IS_VERSION_1 ? {} : { twice: ["a", "ü"] };
const [scenario, bootstrap] = process.argv.slice(2);
const WAIT_MS_MAX = 60_000;

/** The settings for the login that ../logins.py gives, if it gives one. */
function login({ LOGIN_AUTHORITY, LOGIN_WAY: way, LOGIN_USER: username, LOGIN_SECRET: secret }) {
  if (!way) return {};
  const [ca, retry] = [readFileSync(LOGIN_AUTHORITY), { initialRetryTime: 100, retries: 2 }];
  if (way === "certificate") return { retry, ssl: { ca, key: readFileSync(secret), cert: readFileSync(secret) } };
  const proof = way === "OAUTHBEARER" ? { oauthBearerProvider: async () => ({ value: secret }) } : { username, password: secret };
  return { retry, ssl: { ca }, sasl: { mechanism: way.toLowerCase(), ...proof } };
}

const kafka = new Kafka({
  clientId: "conformance", brokers: [bootstrap], logLevel: logLevel.ERROR,
  retry: { initialRetryTime: 100, maxRetryTime: 500, retries: 60 }, ...login(process.env),
});
const admin = kafka.admin();
const clients = [admin];
const numbers = (from, to) => Array.from({ length: to - from }, (_, i) => String(from + i));
const sorted = (values) => [...values].sort((a, b) => a - b);

async function until(condition, what) {
  for (const deadline = Date.now() + WAIT_MS_MAX; !(await condition());) {
    assert.ok(Date.now() < deadline, `not within ${WAIT_MS_MAX} ms: ${what}`);
    await new Promise((wake) => setTimeout(wake, 20));
  }
}

const answers = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();
/** Has the test kill or start the broker, and returns when that is done. */
async function tell(order) {
  console.log(order);
  assert.equal((await answers.next()).value, "done");
}

async function create(topic, partitions = 1) {
  assert.equal(await admin.createTopics({ topics: [{ topic, numPartitions: partitions, replicationFactor: 1 }] }), true);
}

async function connected(client) {
  clients.push(client);
  await client.connect();
  return client;
}

const producer = (options = {}) => connected(kafka.producer({ allowAutoTopicCreation: false, ...options }));
const transactional = (transactionalId) => producer({ transactionalId, idempotent: true, maxInFlightRequests: 1 });

/** A member of a group that keeps what it reads, and which partitions it was given last. */
class Member {
  constructor(groupId, options = {}) {
    this.consumer = kafka.consumer({ groupId, sessionTimeout: 10_000, heartbeatInterval: 300, maxWaitTimeInMs: 100, ...options });
    this.consumer.on(this.consumer.events.GROUP_JOIN, ({ payload }) => { this.assigned = payload.memberAssignment; });
    this.records = [];
  }

  async run(topic, options = {}) {
    await connected(this.consumer);
    await this.consumer.subscribe({ topic, fromBeginning: true });
    await this.consumer.run({
      eachMessage: async ({ partition, message }) => { this.records.push({ partition, ...message }); }, ...options,
    });
    return this;
  }

  values() {
    return this.records.map(({ value }) => value.toString());
  }
}

let readers = 0;
/** All records that a reader sees. It writes a last record to each partition, which tells it that there are no more. */
async function readAll(topic, partitions = 1, options = {}) {
  const name = `${topic}-reader-${++readers}`;
  const writer = await producer();
  await writer.send({ topic, messages: Array.from({ length: partitions }, (_, partition) => ({ partition, key: "end", value: name })) });
  const reader = await new Member(name, options).run(topic);
  await until(() => reader.records.filter(({ value }) => value?.toString() === name).length === partitions, `${topic} is read to its end`);
  await reader.consumer.disconnect();
  return reader.records.filter(({ key }) => key?.toString() !== "end");
}

const valuesOf = async (...place) => (await readAll(...place)).map(({ value }) => value.toString());

const committed = async (groupId, topic) =>
  (await admin.fetchOffsets({ groupId, topics: [topic] }))[0].partitions.map(({ offset }) => offset);

const scenarios = {
  async topics() {
    const topic = "topics";
    const retention = (value) => [{ name: "retention.ms", value }];
    const shape = { topic, numPartitions: 2, replicationFactor: 1, configEntries: retention("3600000") };
    assert.equal(await admin.createTopics({ topics: [shape] }), true);
    assert.equal(await admin.createTopics({ topics: [shape] }), false, "the topic exists already");
    assert.deepEqual((await admin.listTopics()).filter((name) => name === topic), [topic]);
    await admin.createPartitions({ topicPartitions: [{ topic, count: 3 }] });
    const { topics: [described] } = await admin.fetchTopicMetadata({ topics: [topic] });
    const { brokers: [broker], controller } = await admin.describeCluster();
    assert.equal(controller, broker.nodeId);
    assert.equal(`${broker.host}:${broker.port}`, bootstrap);
    assert.deepEqual(sorted(described.partitions.map(({ partitionId }) => partitionId)), [0, 1, 2]);
    for (const { leader, replicas, isr } of described.partitions) {
      assert.deepEqual([leader, replicas, isr], [broker.nodeId, [broker.nodeId], [broker.nodeId]]);
    }
    const resource = { type: ConfigResourceTypes.TOPIC, name: topic };
    const configured = async () => {
      const { resources } = await admin.describeConfigs({ resources: [{ ...resource, configNames: ["retention.ms"] }] });
      return resources[0].configEntries.map(({ configName, configValue }) => [configName, configValue]);
    };
    assert.deepEqual(await configured(), [["retention.ms", "3600000"]]);
    await admin.alterConfigs({ validateOnly: false, resources: [{ ...resource, configEntries: retention("7200000") }] });
    assert.deepEqual(await configured(), [["retention.ms", "7200000"]]);
    await admin.deleteTopics({ topics: [topic] });
    assert.deepEqual((await admin.listTopics()).filter((name) => name === topic), []);
  },

  async records() {
    const topic = "records";
    await create(topic, 2);
    const writer = await producer();
    const sent = [];
    for (const [step, compression] of [CompressionTypes.None, CompressionTypes.GZIP].entries()) {
      const messages = numbers(0, 200).map((i) => ({
        key: i % 10 ? `key ${i % 7}` : null, value: i % 9 ? `${step}/${i} `.repeat(i) : null, partition: i % 2,
        timestamp: String(1_700_000_000_000 + step * 1000 + Number(i)), headers: i % 3 ? { number: i, ...REPEATED_HEADER, empty: "" } : {},
      }));
      const results = await writer.send({ topic, compression, acks: -1, messages });
      assert.deepEqual(sorted(results.map(({ partition }) => partition)), [0, 1]);
      assert.deepEqual(results.map(({ errorCode, baseOffset }) => [errorCode, baseOffset]), Array(2).fill([0, String(step * 100)]));
      sent.push(...messages);
    }
    const text = (bytes) => (Array.isArray(bytes) ? bytes.map(String) : bytes?.toString() ?? null);
    const read = (await readAll(topic, 2)).map(({ partition, offset, key, value, timestamp, headers }) => ({
      partition, offset, key: text(key), value: text(value), timestamp,
      headers: Object.fromEntries(Object.entries(headers).map(([name, one]) => [name, text(one)])),
    }));
    for (const partition of [0, 1]) {
      const expected = sent.filter((message) => message.partition === partition).map((message, i) => ({ ...message, offset: String(i) }));
      assert.deepEqual(read.filter((record) => record.partition === partition), expected);
    }
    await admin.fetchTopicOffsets(topic);  // without this, deleteTopicRecords() does not know the leaders
    await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: "150" }] });
    const ends = await admin.fetchTopicOffsets(topic);
    assert.deepEqual(ends.sort((a, b) => a.partition - b.partition), [
      { partition: 0, offset: "201", high: "201", low: "150" }, { partition: 1, offset: "201", high: "201", low: "0" }]);
    const since = await admin.fetchTopicOffsetsByTimestamp(topic, 1_700_000_001_100);
    assert.deepEqual(since.sort((a, b) => a.partition - b.partition), [{ partition: 0, offset: "150" }, { partition: 1, offset: "150" }]);
    const left = await readAll(topic, 2);
    assert.deepEqual([0, 1].map((p) => left.find(({ partition }) => partition === p).offset), ["150", "0"]);
  },

  async groups() {
    const [topic, groupId] = ["groups", "groups"];
    await create(topic, 4);
    const writer = await producer();
    const write = (from, to) => writer.send({ topic, messages: numbers(from, to).map((value) => ({ value, partition: value % 4 })) });
    const has = (member, count) => () => member.assigned?.[topic]?.length === count;
    await write(0, 100);
    const first = await new Member(groupId).run(topic);
    await until(() => first.records.length === 100, "the only member reads everything");
    assert.deepEqual(sorted(first.assigned[topic]), [0, 1, 2, 3]);
    const second = await new Member(groupId).run(topic);
    await until(() => has(first, 2)() && has(second, 2)(), "both members have two partitions");
    assert.deepEqual(sorted([...first.assigned[topic], ...second.assigned[topic]]), [0, 1, 2, 3]);
    await write(100, 200);
    await until(() => first.records.length + second.records.length >= 200, "both members read everything");
    assert.deepEqual(sorted([...first.values(), ...second.values()]), numbers(0, 200));
    assert.deepEqual(sorted(second.values()), numbers(100, 200).filter((value) => second.assigned[topic].includes(value % 4)));
    const { groups: [described] } = await admin.describeGroups([groupId]);
    assert.deepEqual([described.state, described.protocolType, described.protocol], ["Stable", "consumer", "RoundRobinAssigner"]);
    assert.deepEqual(described.members.map(({ clientId }) => clientId), ["conformance", "conformance"]);
    await first.consumer.disconnect();
    await until(has(second, 4), "the member that stays gets all partitions");
    await write(200, 300);
    await until(() => first.records.length + second.records.length >= 300, "the member that stays reads everything");
    assert.deepEqual(sorted([...first.values(), ...second.values()]), numbers(0, 300));
    await second.consumer.disconnect();
    assert.deepEqual(await committed(groupId, topic), Array(4).fill("75"));
    const { groups } = await admin.listGroups();
    assert.deepEqual(groups.filter((group) => group.groupId === groupId), [{ groupId, protocolType: "consumer" }]);
    assert.deepEqual(await admin.deleteGroups([groupId]), [{ groupId, errorCode: 0 }]);
    assert.deepEqual((await admin.listGroups()).groups.filter((group) => group.groupId === groupId), []);
  },

  async offsets() {
    const [topic, groupId] = ["offsets", "offsets"];
    await create(topic);
    await (await producer()).send({ topic, messages: numbers(0, 100).map((value) => ({ value })) });
    const first = await new Member(groupId).run(topic, { autoCommit: false });
    await until(() => first.records.length === 100, "the first member reads everything");
    await first.consumer.commitOffsets([{ topic, partition: 0, offset: "40", metadata: "forty" }]);
    await first.consumer.disconnect();
    const [{ partitions }] = await admin.fetchOffsets({ groupId, topics: [topic] });
    assert.deepEqual(partitions, [{ partition: 0, offset: "40", metadata: "forty" }]);
    const second = await new Member(groupId).run(topic);
    await until(() => second.records.length >= 60, "the second member reads the rest");
    await second.consumer.disconnect();
    assert.deepEqual(second.values(), numbers(40, 100));
    assert.deepEqual(await committed(groupId, topic), ["100"]);
    await admin.setOffsets({ groupId, topic, partitions: [{ partition: 0, offset: "90" }] });
    const third = await new Member(groupId).run(topic);
    await until(() => third.records.length >= 10, "the third member begins where the administrator said");
    await third.consumer.disconnect();
    assert.deepEqual(third.values(), numbers(90, 100));
  },

  async transactions() {
    const topic = "transactions";
    await create(topic, 2);
    const writer = await transactional(topic);
    for (const [step, ends] of ["commit", "abort", "commit", "abort"].entries()) {
      const transaction = await writer.transaction();
      for (const partition of [0, 1]) {
        const messages = [0, 1].map((i) => ({ value: `${step}${partition}${i}`, partition }));
        await transaction.send({ topic, compression: CompressionTypes.GZIP, messages });
      }
      await transaction[ends]();
    }
    assert.deepEqual((await valuesOf(topic, 2)).sort(), ["000", "001", "010", "011", "200", "201", "210", "211"]);
    assert.equal((await valuesOf(topic, 2, { readUncommitted: true })).length, 16);
    const idempotent = await producer({ idempotent: true, maxInFlightRequests: 5 });
    await create("idempotent");
    const sends = [];
    for (const value of numbers(0, 100)) {
      sends.push(idempotent.send({ topic: "idempotent", messages: [{ value }] }));
      if (IS_VERSION_1) await sends.at(-1);  // it gives concurrent batches the same sequence number
    }
    await Promise.all(sends);
    assert.deepEqual(sorted(await valuesOf("idempotent")), numbers(0, 100));
  },

  async interleaved() {
    const [topic, open] = ["interleaved", []];
    await create(topic);
    for (const number of [0, 1, 2]) open.push(await (await transactional(`${topic}-${number}`)).transaction());
    for (const step of [0, 1]) {
      for (const [number, transaction] of open.entries()) await transaction.send({ topic, messages: [{ value: `${number}/${step}` }] });
    }
    await open[2].abort();
    await open[1].commit();
    await open[0].abort();
    assert.deepEqual(await valuesOf(topic), ["1/0", "1/1"]);
  },

  async copy() {
    const [source, target, groupId] = ["copy-source", "copy-target", "copy"];
    await create(source);
    await create(target);
    await (await producer()).send({ topic: source, messages: numbers(0, 100).map((value) => ({ value })) });
    const writer = await transactional(groupId);
    let aborted = 0;
    const copier = new Member(groupId);
    await copier.run(source, {
      autoCommit: false, eachMessage: undefined, eachBatchAutoResolve: false,
      eachBatch: async ({ batch, resolveOffset }) => {
        const transaction = await writer.transaction();
        await transaction.send({ topic: target, messages: batch.messages.map(({ value }) => ({ value: `copy of ${value}` })) });
        const offset = String(Number(batch.lastOffset()) + 1);
        await transaction.sendOffsets({ consumerGroupId: groupId, topics: [{ topic: source, partitions: [{ partition: 0, offset }] }] });
        if (aborted === 0) {
          await transaction.abort();
          assert.deepEqual(await committed(groupId, source), ["-1"]);
          aborted = batch.messages.length;
          return;  // gets the same records again, because no offset is resolved
        }
        await transaction.commit();
        resolveOffset(batch.lastOffset());
      },
    });
    await until(async () => (await committed(groupId, source))[0] === "100", "all records are copied");
    await copier.consumer.disconnect();
    assert.ok(aborted > 0);
    assert.deepEqual(await valuesOf(target), numbers(0, 100).map((value) => `copy of ${value}`));
    assert.equal((await valuesOf(target, 1, { readUncommitted: true })).length, 100 + aborted);
  },

  async login() {
    const [topic, sent] = [process.env.LOGIN_TOPIC, numbers(0, 200).map((i) => `${i} `.repeat(100))];
    await (await producer()).send({ topic, messages: sent.map((value) => ({ value })) });
    const reader = new Member(topic);
    let crash;
    reader.consumer.on(reader.consumer.events.CRASH, ({ payload }) => { crash = payload.error; });
    await reader.run(topic);
    await until(() => crash || reader.records.length >= sent.length, "the group reads everything");
    if (crash) throw crash;
    assert.deepEqual(reader.values(), sent);
  },

  async restart() {
    const topic = "restart";
    await create(topic);
    const [plain, writer] = [await producer({ idempotent: true }), await transactional(topic)];
    const send = (to, value) => to.send({ topic, messages: [{ value }] });
    const reader = await new Member(topic).run(topic);
    await send(plain, "before");
    const transaction = await writer.transaction();
    await send(transaction, "in a transaction, before");
    await until(() => reader.records.length === 1, "the group reads what is committed");
    await tell("kill");
    const meanwhile = send(plain, "while the broker is away");
    await tell("start");
    await meanwhile;
    await send(transaction, "in a transaction, after");
    await transaction.commit();
    await send(plain, "after");
    const expected = ["before", "in a transaction, before", "while the broker is away", "in a transaction, after", "after"];
    await until(() => reader.records.length >= expected.length, "the group goes on");
    await reader.consumer.disconnect();
    assert.deepEqual(reader.values(), expected);
    assert.deepEqual(await valuesOf(topic), expected);
  },
};

const deadline = setTimeout(() => assert.fail(`${scenario} does not end`), 2 * WAIT_MS_MAX);
await connected(admin);
await scenarios[scenario]();
await Promise.all(clients.map((client) => client.disconnect()));
clearTimeout(deadline);
answers.return();
process.exit(0);
