// The answers of the console's server. Offsets are strings, and so are integers that a number would round.

type Child = Node | string | number | false | null | undefined | Child[];
type Values = Record<string, string>;
type Arguments = Record<string, string | string[]>;
type Point = [time: number, value: number | null];
type SortKey = string | number | null | undefined;
/** Without `sortKey`, a column is sorted by its text. */
type Column<Row> = [
  title: string,
  cell: (row: Row) => Child,
  style?: "" | "number" | "text" | "prose" | "key" | "fill",
  sortKey?: (row: Row) => SortKey,
];
type Header = (title: string, style: string) => Element | null;
interface Resource<T> {
  data?: T;
  error?: string;
  isRefused?: boolean;
  time: number;
}
interface Paged<Row> {
  total: number;
  page: number;
  rows: Row[];
}
interface Field {
  name: string;
  label: string;
  value?: string;
  hint?: string;
  type?: string;
  required?: boolean;
  wide?: boolean;
  help?: string;
  rows?: number;
  when?: (values: Values) => boolean;
  choices?: (string | [value: string, label: string])[];
}
interface ManifestChange {
  object: string;
  advice: string;
  before: string;
  after: string;
}
interface Outcome<T> {
  command: string;
  result: T;
  warnings?: string[];
  problem?: string;
  manifest?: ManifestChange;
}

interface Session {
  cluster: string;
  user: string;
  readOnly: boolean;
  /** Whether all logins use the console's own credentials for the schema registry. */
  sharedRegistry: boolean;
  millrace: boolean;
  operator: boolean;
  version: string;
}
interface ConnectResource {
  namespace: string;
  name: string;
  ready: boolean;
  stalled: boolean;
  reason: string;
  message: string;
  missingAcls?: string[];
}
interface WorkerGroup extends ConnectResource {
  workersReady?: string;
  version?: string;
  connectors?: number;
  groupId?: string;
  plugins?: { class: string; type: string; version: string }[];
  unmanagedConnectors?: string[];
  /** Absent if the console may not list the pods. */
  workers?: { name: string; node: string; tasks: number; trouble: string }[];
}
interface Connector extends ConnectResource {
  connect: string;
  class: string;
  wanted: string;
  type?: string;
  state?: string;
  error?: string;
  tasksRunning?: string;
  lag?: number | string;
  consumerGroup?: string;
  autoRestart?: { count: number; lastTime?: string; nextTime?: string };
  tasks?: { id: number; state: string; worker?: string; error?: string }[];
  topics?: string[];
}
interface Broker {
  id: number;
  up: boolean;
  leaders: number;
  partitions: number;
  rack?: string;
  kafka?: string;
}
interface Disk {
  path: string;
  logBytes: number;
  totalBytes: number;
  freeBytes: number;
  problem: string;
}
interface Health {
  withoutLeader: number;
  notInSync: number;
}
interface Overview extends Health {
  clusterId: string;
  brokers: Broker[];
  topics: number;
  partitions: number;
}
interface Problem {
  id: number;
  message: string;
}
interface Sample {
  id: number;
  timestamp: number;
  receivedBytes: number;
  receivedRecords: number;
  sentBytes: number;
  lag: number;
  lagSeconds: number;
  slowestGroup: string;
  cpuRatio: number;
  receivedBytesPerSecond: number;
  sentBytesPerSecond: number;
  partitions: number;
  logBytes: number;
  freeBytes: number;
  produceSeconds: [bound: number | null, count: number][];
}
interface Metrics {
  timestamp: number;
  brokers: Sample[];
  problems: Problem[];
}
interface ClusterEvent {
  time: string;
  type: string;
  reason: string;
  message: string;
}
interface Operator {
  blocked: { object: string; rule: string; since: string | null; message: string }[];
  warnings: { reason: string; message: string }[];
  events: ClusterEvent[];
  balancing?: {
    mode: string;
    state: string;
    message: string;
    movesLeft: number;
    bytesLeft: number;
    completedMoves: number;
  };
  autoscaling?: { replicas: number; reason: string; since: string };
  cluster: {
    spec: {
      replicas: number;
      autoscaling?: {
        mode: string;
        minReplicas?: number;
        maxReplicas?: number;
        targetCPUPercent: number;
        targetDiskPercent: number;
        targetNetworkPercent: number;
        targetPartitionsPerBroker: number;
        networkCapacity?: string | number;
      };
    };
    status: {
      readyReplicas?: number;
      brokers?: { id: number; ready?: boolean; rack?: string; lastCrash?: { time: string; cause: string } }[];
      rollout?: { done: number; total: number; current?: string };
      restore?: { stage: string; percent?: number };
      load?: { utilizationPercent: number; resource: string };
    };
  };
}
interface Share {
  load: number;
  bytes: number;
  replicas: number;
  leaders: number;
}
interface Plan {
  leaderMoves: number;
  replicaMoves: number;
  bytes: number;
  durationMs: number;
  stuck: number;
  obstacle: string | null;
  doubt: string | null;
  brokers: { id: number; before: Share | null; after: Share | null }[];
  moves: (Place & { kind: string; before: number[]; after: number[] })[];
}
interface Owner {
  name: string;
  object: string;
  ready: boolean;
  message: string;
  spec: { config?: Record<string, unknown>; authentication?: { type: string }[] };
  status: { configKeys?: string[]; certificateExpires?: string };
}

interface Place {
  topic: string;
  partition: number;
}
interface Topic<Partitions> extends Health {
  name: string;
  id: string;
  replicas: number;
  partitions: Partitions;
  message?: string;
}
interface Partition {
  partition: number;
  leader: number | null;
  replicas: number[];
  inSync: number[];
  begin: string | null;
  end: string | null;
  bytes: number | null;
  tieredBytes: number | null;
}
interface Setting {
  key: string;
  value: string | null;
  source: number;
  help: string;
  boolean: boolean;
  readOnly: boolean;
  secret: boolean;
}
interface Part {
  format: string;
  text: string;
  bytes: number;
  truncated: boolean;
  schemaId?: number | string;
  type?: string;
  problem?: string;
}
interface KafkaRecord extends Place {
  offset: string;
  timestamp: number | string;
  aborted: boolean;
  key: Part | null;
  value: Part | null;
  headers: { name: string; value: Part | null }[];
  omittedHeaders?: number;
  line?: string;
}
interface Encoding {
  subject: string;
  version: number;
  format: string;
  types: { name: string; example: string }[];
}
interface GroupSummary {
  group: string;
  state: string;
  type: string;
  coordinator: number;
}
interface GroupPartition extends Place {
  committed: string | null;
  end: string | null;
  lag: number | string | null;
  caughtUp: boolean;
  lagBytes: number | null;
  lagSeconds: number | null;
  member: string | null;
  nextMember: string | null;
}
interface Group extends GroupSummary {
  message?: string;
  strategy: string;
  partitions: GroupPartition[];
  members: GroupMember[];
  config?: Values;
  warnings?: string[];
}
interface GroupMember {
  id: string;
  instance: string;
  client: string;
  host: string;
  partitions?: Place[];
  tasks?: { active: string[]; standby: string[]; warmup: string[] };
}
interface Schema {
  id: number;
  guid: string;
  type: string;
  schema: string;
  references: { name: string; subject: string; version: number }[];
}
interface Subject extends Schema {
  version: number;
  versions: number[];
  liveVersions: number[];
}
interface Level {
  compatibility: string;
  inherited: boolean;
}
interface ChangedLine {
  change: " " | "-" | "+";
  text: string;
}
interface Acl {
  principal: string;
  host: string;
  operation: string;
  permission: string;
  resourceType: string;
  resourceName: string;
  patternType: string;
}
interface SlowRequest {
  broker: number;
  timestamp: number;
  api: string;
  user: string;
  client: string;
  address: string;
  delayMs: number;
  totalMs: number;
  stagesMs: Record<string, number>;
  throttleMs: number;
  complete: boolean;
}

/** In these, a number that is unknown is -1. */
interface MirrorLag {
  state: string;
  lagRecords: number | string;
  lagBytes: number;
  lagMs: number;
}
interface MirroredTopic extends MirrorLag {
  name: string;
  problem: string;
  notes: string[];
  leftOut: string[];
  partitionCount: number;
  sizeBytes: number;
  promotedMs: number;
  recordsAtSource: number;
  partitions: { index: number; isHalted: boolean; problem: string }[];
}
interface Mirror extends MirrorLag {
  name: string;
  owner: string;
  properties: Values;
  problems: string[];
  bytesPerSecond: number;
  timeLeftMs: number;
  groups: number;
  topics: MirroredTopic[];
  applications: { kind: string; name: string; topics: string[]; clients: string[] }[];
}

interface Api {
  "session": Session;
  "login": { token: string };
  "logout": object;
  "overview": Overview;
  "operator": Operator;
  "metrics": Metrics;
  "plan": Plan;
  "slow": { brokers: { requests: SlowRequest[] }[]; problems: Problem[] };
  "topics": Paged<Topic<number>>;
  "topic-details": Topic<Partition[]>[];
  "topic-owners": Owner[];
  "user-owners": Owner[];
  "schema-owners": Owner[];
  "subjects": Paged<{
    subject: string;
    topic?: string;
    version?: number;
    id?: number;
    type?: string;
    compatibility?: string;
  }> & { off?: boolean };
  "subject": Subject;
  "schema": Schema & {
    uses: { subject: string; version: number; topic?: string; references: boolean }[];
    partial: boolean;
  };
  "connectors": { groups: WorkerGroup[]; connectors: Connector[]; denied: string[]; hidden: number; program: string };
  "group-owners": Owner[];
  "broker": Paged<Place & { role: string; bytes: number | null }> & { disks: Disk[]; problem: string };
  "settings": Setting[];
  "groups": Paged<GroupSummary> & { partial: boolean };
  "group-details": Group[];
  "certificates": { use: string; subject: string; expires: number }[];
  "records": {
    records: KafkaRecord[];
    cursor: string | null;
    scannedRecords: number;
    scannedBytes: number;
    progress: number;
    notes: string[];
    problem?: string;
    keySearch?: { narrowed: boolean; note: string };
  };
  "record": KafkaRecord;
  "actions/topic-trim-preview": Outcome<(Place & { before: string; after: string; end: string })[]>;
  "record/encoding": Encoding | null;
  "actions/topic-trash": Outcome<{ name: string; id: string; partitions: number; deleted: string; expires: string }[]>;
  "actions/group-reset-preview": Outcome<(Place & { before: string | null; after: string })[]>;
  "actions/group-redrive-preview": Outcome<{
    partitions: (Place & { records: number })[];
    skipped: number;
    remaining: number;
  }>;
  "actions/mirror-list": Outcome<Mirror[]>;
  "actions/mirror-status": Outcome<Mirror>;
  "actions/schema-check": Outcome<{ compatible: boolean; version: number | null; messages: string[] }[]>;
  "actions/schema-diff": Outcome<{ equal: boolean; lines: ChangedLine[] }>;
  "actions/schema-level": Outcome<Level>;
  "actions/acl-list": Outcome<Acl[]>;
  "actions/acl-check": Outcome<{ allowed: boolean; reason: string; unknown?: string[]; acls: Acl[] }>;
  "actions/user-list": Outcome<{ name: string; mechanisms: { mechanism: string }[] }[]>;
  "actions/quota-list": Outcome<{ entity: Record<string, string | null>; quotas: Record<string, number> }[]>;
  "actions/reassign-list": Outcome<(Place & { replicas: number[]; adding: number[]; removing: number[] })[]>;
  "actions/transaction-list": Outcome<
    { transactionalId: string; state: string; startTime: number | null; timeoutMs: number; partitions: Place[] }[]
  >;
  "actions/transaction-find-hanging": Outcome<
    (Place & { producerId: number | string; startOffset: string; lastTimestamp: number })[]
  >;
  "actions/backup-list": Outcome<
    {
      name: string;
      id: string;
      own: boolean;
      points: number;
      firstRecoverableTime: string | null;
      lastRecoverableTime: string | null;
    }[]
  >;
  [action: `actions/${string}`]: Outcome<unknown>;
}
