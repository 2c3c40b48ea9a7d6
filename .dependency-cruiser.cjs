/**
 * The import rules. lib is pure; transport is the only place that knows sockets; actors is the only place that knows
 * nact and RxJS; examples see what a user sees. Paths are those of the sources: `./x.js` resolves to `x.ts`.
 */

/** A package, wherever it was resolved to. */
const packages = (...names) => `^node_modules/(${names.map((name) => `@types/${name}|${name}`).join('|')})(/|$)`;

/** Only these may be imported from there. Node's own modules are told apart by their type, not by their path. */
const only = (name, from, paths, { builtins }) => ({
  name,
  severity: 'error',
  from,
  to: { pathNot: paths, ...(builtins ? { dependencyTypesNot: ['core'] } : {}) },
});

/**
 * The layers of a folder, from the bottom up: a file imports from its own layer and from those below it. Files that lie in the
 * folder itself belong to the layer '.'.
 */
const upwards = (folder, layers) =>
  layers.slice(0, -1).map((layer, i) => ({
    name: `${folder}-one-way`,
    comment: `the layers of ${folder}, from the bottom up: ${layers.join(', ')}`,
    severity: 'error',
    from: { path: within(folder, layer) },
    to: { path: layers.slice(i + 1).map((above) => within(folder, above)) },
  }));

const within = (folder, layer) => (layer === '.' ? `^${folder}/[^/]+$` : `^${folder}/${layer}/`);

const actorsLayers = ['storage', 'groups', 'sharding', 'toolkit', 'objects', 'web', 'operations', 'testkit', '.'];

/** Arithmetic and containers that know nothing of nodes. What is built on the public API alone may use them too. */
const plainHelpers = '^lib/(backoff|heap|sorted-list)\\.ts$';

/** The door through which a folder that may not import the `Host` keeps state of its own in a node. */
const nodeExtensions = '^actors/groups/api/extensions\\.ts$';

/** The public API, and what the folders that are built on it may use of `groups` besides. None of that shows them the `Host`. */
const aboveTheApi = [
  nodeExtensions,
  '^actors/groups/(api/index|errors/|host/runtime/(async-context|sleep|unawaited))',
  '^actors/storage/(semaphore|codec/(packed|thrown))',
  '^lib/contents',
  plainHelpers,
];

const hostAndMember = '^actors/groups/host/(host|local-member)\\.ts$';

/** The readers and rules of old formats, each with the only files outside their folders that may import it. */
const legacyDoors = {
  'actors/legacy/files': 'actors/storage/disk/(format|redo)',
  'actors/legacy/sealing': 'actors/storage/disk/folder',
  'actors/legacy/views': 'actors/(groups/member/(composing/effects|durable/recovering)|operations/offline)',
  'actors/legacy/pages': 'actors/groups/member/composing/system-pages',
  'actors/legacy/tools/rules': 'actors/toolkit/link/replica',
  'actors/legacy/memos': 'actors/objects/(serving/memos|replica/rows/derived)',
  'actors/legacy/receipt-pages': 'actors/objects/replica/stored/(receipts|stored-rows)',
  'actors/legacy/limiter-names': 'actors/web/adapters/express-rate-limit',
  'lib/legacy/rules': '(lib/durable/(records|cursor|replay)|actors/operations/offline)',
  'lib/legacy/votes': '(actors/operations/cli/disk-survey|lib/node/node)',
};

/** The layers of actors above the lowest one among these importers. */
const layersAbove = (importers) =>
  actorsLayers.slice(actorsLayers.findIndex((layer) => importers.includes(`${layer}/`)) + 1);

module.exports = {
  forbidden: [
    ...upwards('actors', actorsLayers),
    ...upwards('actors/storage', ['.', 'disk', 'codec', 'store']),
    ...upwards('actors/groups', ['types', 'errors', 'queues', 'host', 'messages', 'member', 'admin', 'node', 'api']),
    ...upwards('actors/operations', ['.', 'checker', 'backup', 'telemetry', 'inspector', 'cli']),
    ...upwards('actors/groups/host', [
      ...['nact', 'runtime', 'logging', 'options', 'incarnation', 'wal', 'replica'],
      ...['member-parts', 'node-parts', '.', 'shards', 'callbacks', 'reports'],
    ]),
    ...upwards('actors/groups/member', [
      ...['versions', 'comparing', 'composing', 'answering', 'calling', 'merging', 'transfer'],
      ...['compaction', 'lifecycle', 'repairing', 'durable', 'pipeline', '.'],
    ]),
    ...upwards('actors/objects', [
      ...['model', 'replica', 'client', 'run', 'coordinator'],
      ...['journal', 'transactions', 'indexes', 'executor', 'serving', '.'],
    ]),
    ...upwards('actors/objects/replica', ['records', 'rows', 'stored', '.']),
    ...upwards('lib', [
      ...['wire', 'membership', 'legacy', 'keying', 'trace', 'links', 'multicasts'],
      ...['state', 'p2p', 'requests', 'durable', 'group', 'inspection', 'node', 'partitions'],
    ]),
    ...Object.entries(legacyDoors).map(([file, importers]) => ({
      name: 'legacy-stays-apart',
      comment: 'only the place that meets an old format imports its reader',
      severity: 'error',
      from: { path: '^(lib|transport|actors)/', pathNot: ['^(lib|actors)/legacy/', `^${importers}\\.ts$`] },
      to: { path: `^${file}\\.ts$` },
    })),
    ...Object.entries(legacyDoors)
      .filter(([file]) => file.startsWith('actors/'))
      .map(([file, importers]) => ({
        name: 'legacy-one-way',
        comment: 'a reader of an old format stands beside the layer that calls it, and reaches none above that',
        severity: 'error',
        from: { path: `^${file}\\.ts$` },
        to: { path: layersAbove(importers).map((above) => within('actors', above)), reachable: true },
      })),
    {
      name: 'legacy-has-listed-doors',
      comment: 'a further reader of an old format goes into the list `legacyDoors`',
      severity: 'error',
      from: { path: '^(lib|transport|actors)/', pathNot: '^(lib|actors)/legacy/' },
      to: { path: '^(lib|actors)/legacy/', pathNot: Object.keys(legacyDoors).map((file) => `^${file}\\.ts$`) },
    },
    {
      name: 'lib-words-below-layers',
      comment:
        'what every layer of lib uses imports none of them; events.ts, what goes in and out of a node, speaks of all',
      severity: 'error',
      from: { path: '^lib/[^/]+$', pathNot: '^lib/events' },
      to: { path: '^lib/[^/]+/' },
    },
    { ...only('lib-is-pure', { path: '^lib/' }, ['^lib/'], { builtins: false }), comment: 'lib imports only itself' },
    {
      ...only('transport', { path: '^transport/', pathNot: '^transport/nats/' }, ['^transport/', '^lib/'], {
        builtins: true,
      }),
      comment: 'transport imports lib and node:* only',
    },
    {
      ...only('nats', { path: '^transport/nats/' }, ['^transport/', '^lib/', packages('@nats-io/transport-node')], {
        builtins: true,
      }),
      comment: "the NATS transport may also use NATS's client",
    },
    ...upwards('transport', [
      '.',
      'encryption',
      'simulation',
      'connections',
      'beacons',
      'udp',
      'discovery',
      'mesh',
      'tcp',
      'local',
      'nats',
    ]),
    {
      name: 'transport-kinds-apart',
      comment:
        'UDP multicast and the simulated network stand alone: what others need too lies in a layer below them. Only the default transport falls back on multicast',
      severity: 'error',
      from: { path: '^transport/([^/]+)/', pathNot: '^transport/local/local' },
      to: { path: '^transport/(udp|simulation)/', pathNot: '^transport/$1/' },
    },
    {
      ...only(
        'actors',
        { path: '^actors/', pathNot: '^actors/(toolkit|web|operations/(cli|inspector/page|telemetry))/' },
        [
          '^actors/',
          '^lib/',
          '^transport/',
          packages('nact', 'rxjs', 'winston', 'cbor-x', 'ws', 'classic-level', '@standard-schema/spec'),
        ],
        { builtins: true },
      ),
      comment:
        'actors imports lib, transport, nact, rxjs, winston, cbor-x, ws, classic-level, the types of Standard Schema and node:*',
    },
    {
      ...only(
        'telemetry',
        { path: '^actors/operations/telemetry/' },
        ['^actors/', '^lib/', '^transport/', packages('nact', '@opentelemetry/api', 'prom-client')],
        { builtins: true },
      ),
      comment: 'telemetry may also use what it hands its figures to',
    },
    {
      ...only(
        'toolkit',
        { path: '^actors/toolkit/' },
        [
          '^actors/(toolkit/|legacy/tools/|sharding/index|groups/(host/options/durability|member/(composing/hold-deadlines|transient)))',
          ...aboveTheApi,
          packages('nact', 'rxjs', 'croner'),
        ],
        {
          builtins: true,
        },
      ),
      comment:
        "the toolkit uses the public API as a user's program would, and keeps its state in the node's extensions",
    },
    {
      ...only(
        'adapters',
        { path: '^actors/web/adapters/' },
        [
          '^actors/(web/adapters/|legacy/limiter-names|(toolkit|groups/api)/index)',
          nodeExtensions,
          '^lib/contents',
          packages('nact', 'express-session', 'socket.io-adapter'),
        ],
        { builtins: true },
      ),
      comment:
        "adapters use the public API, the node's extensions, the marks of users' data, and the packages whose classes they extend",
    },
    {
      ...only(
        'objects',
        { path: '^actors/objects/' },
        [
          '^actors/(objects/|legacy/(memos|receipt-pages)|sharding/(index|spawn|layer|layer-browser|label))',
          '^actors/(groups/(api/tablets|admin/(census|object-records)|host/node-parts/shard-route)|storage/store/tablet-types)',
          ...aboveTheApi,
          packages('nact', 'rxjs', '@standard-schema/spec'),
        ],
        { builtins: true },
      ),
      comment:
        'objects use the public API, the hooks of a layer, tablets, and the forms in which they answer operators',
    },
    {
      ...only(
        'gateway',
        { path: '^actors/web/gateway/' },
        [
          '^actors/(web/gateway/|(objects|sharding|toolkit)/index|objects/(model/|client/gateway-group))',
          ...aboveTheApi,
          packages('nact', 'rxjs', '@standard-schema/spec'),
        ],
        { builtins: true },
      ),
      comment: 'the gateway uses the public API, and the model of objects',
    },
    {
      ...only('client', { path: '^actors/web/client/' }, ['^actors/web/client/'], { builtins: false }),
      comment: 'the client runs in browsers, and imports only itself',
    },
    {
      name: 'waiting-below-layers',
      comment: 'every layer of actors may sleep and take turns, so these two import none',
      severity: 'error',
      from: { path: '^actors/(groups/host/runtime/sleep|storage/semaphore)\\.ts$' },
      to: { path: '^actors/' },
    },
    {
      name: 'entries-load-no-more',
      comment: 'a process that imports only the main entry loads no shards, objects, tools, gateway or command line',
      severity: 'error',
      from: { path: '^actors/([^/]+$|operations/([^/]+$|backup/|checker/|inspector/))' },
      to: { path: '^actors/(sharding|toolkit|objects|web|testkit)/' },
    },
    {
      name: 'web-stands-apart',
      comment: 'only users import the gateway, its client and the adapters',
      severity: 'error',
      from: { path: '^actors/', pathNot: '^actors/web/' },
      to: { path: '^actors/web/' },
    },
    {
      ...only('checker', { path: '^actors/operations/checker/' }, ['^actors/operations/checker/', '^lib/'], {
        builtins: false,
      }),
      comment: "the checker of traces also runs in the inspector's page",
    },
    {
      name: 'adapters-apart',
      comment: 'a user of one adapter need not install the packages of the others',
      severity: 'error',
      from: { path: '^actors/web/adapters/([^/]+)' },
      to: { path: '^actors/web/adapters/', pathNot: '^actors/web/adapters/($1|node|limiters|listening|maps|sessions)' },
    },
    {
      name: 'the-gateway-loads-no-tool',
      comment: 'it needs only the types of maps',
      severity: 'error',
      from: { path: '^actors/web/gateway/' },
      to: { path: '^actors/toolkit/', dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'tools-load-sharding-late',
      comment: 'a program whose maps have no shards loads nothing of them',
      severity: 'error',
      from: { path: '^actors/toolkit/' },
      to: { path: '^actors/sharding/', dependencyTypesNot: ['type-only', 'dynamic-import'] },
    },
    {
      name: 'prom-client-apart',
      comment: 'who uses one of OpenTelemetry and prom-client need not have the other',
      severity: 'error',
      from: { path: '^actors/operations/telemetry/', pathNot: '^actors/operations/telemetry/prometheus' },
      to: { path: '^node_modules/prom-client/' },
    },
    {
      name: 'nodes-do-not-use-telemetry',
      comment: 'who does not import telemetry pays nothing for it, and need not have what it takes',
      severity: 'error',
      from: { path: '^actors/', pathNot: '^actors/operations/telemetry/' },
      to: { path: '^actors/operations/telemetry/' },
    },
    {
      name: 'page',
      comment: 'what runs in the browser imports lib, the checker, its own files and types: there is no node there',
      severity: 'error',
      from: { path: '^actors/operations/inspector/page/' },
      to: { pathNot: ['^actors/operations/(inspector/page|checker)/', '^lib/'], dependencyTypesNot: ['type-only'] },
    },
    {
      ...only(
        'actors-tools',
        { path: '^actors/operations/cli/' },
        [
          '^actors/',
          '^lib/',
          '^transport/',
          packages('nact', 'rxjs', 'winston', 'cbor-x', 'commander', 'cli-progress', 'csv-parse', 'string-width'),
        ],
        { builtins: true },
      ),
      comment: 'the command line may also use commander, cli-progress, csv-parse and string-width',
    },
    {
      ...only(
        'examples',
        { path: '^examples/' },
        [
          '^examples/',
          '^(dist/)?actors/(web/(client|gateway)/|objects/|sharding/|operations/telemetry/|testkit/|toolkit/)?index\\.(js|d\\.ts|ts)$',
          packages('nact', 'rxjs', '@opentelemetry', 'express', 'croner', 'zod'),
        ],
        { builtins: true },
      ),
      comment:
        'an example imports what a user would: nact-groups, nact, rxjs, OpenTelemetry, Express, croner, zod and node:*',
    },
    {
      name: 'examples-by-name',
      comment: 'an example imports the package by its name, not by a path',
      severity: 'error',
      from: { path: '^examples/' },
      to: { path: '^(dist/)?actors/', dependencyTypes: ['local'], dependencyTypesNot: ['aliased'] },
    },
    {
      name: 'nothing-imports-test',
      severity: 'error',
      from: { pathNot: '^test/' },
      to: { path: '^(dist/)?test/' },
    },
    {
      name: 'only-tests-import-bench',
      severity: 'error',
      from: { pathNot: '^(bench|test)/' },
      to: { path: '^(dist/)?bench/' },
    },
    {
      name: 'packing-is-loaded-late',
      comment: 'it stands above objects and the toolkit, so only import() may name it',
      severity: 'error',
      from: { path: '^actors/', pathNot: '^actors/operations/packing/' },
      to: { path: '^actors/operations/packing/', dependencyTypesNot: ['dynamic-import'] },
    },
    {
      name: 'no-cycles',
      comment: 'one cycle of types is allowed: a host has its members, and each member knows its host',
      severity: 'error',
      from: { pathNot: hostAndMember },
      to: { circular: true },
    },
    {
      name: 'host-and-member-share-only-types',
      severity: 'error',
      from: { path: hostAndMember },
      to: { path: hostAndMember, dependencyTypesNot: ['type-only'] },
    },
    { name: 'resolvable', severity: 'error', from: {}, to: { couldNotResolve: true } },
    {
      name: 'no-undeclared-packages',
      comment: 'what is imported is in package.json',
      severity: 'error',
      from: {},
      // an optional peer is in peerDependenciesMeta as well, which counts as unknown
      to: { dependencyTypes: ['npm-no-pkg', 'npm-unknown'], dependencyTypesNot: ['npm-peer'] },
    },
    {
      name: 'no-development-packages-in-the-product',
      severity: 'error',
      from: { path: '^(lib|transport|actors)/' },
      to: { dependencyTypes: ['npm-dev'], dependencyTypesNot: ['npm', 'npm-peer', 'type-only'] },
    },
  ],
  options: {
    doNotFollow: { path: '(^|/)(node_modules|dist)/' },
    // dependency-cruiser does not find the source of this import, winston.cts; it checks that file by itself
    exclude: { path: 'winston\\.cjs$' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.base.json' },
    detectJSDocImports: false,
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default'],
      extensions: ['.ts', '.js', '.cjs', '.mjs', '.json'],
    },
  },
};
