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

/** Arithmetic and containers that know nothing of nodes. What is built on the public API alone may use them too. */
const plainHelpers = '^lib/(backoff|heap|sorted-list)\\.ts$';

/** The readers and rules of old formats, each with the only files outside their folders that may import it. */
const legacyDoors = {
  'actors/legacy/files': 'actors/disk/(format|redo)',
  'actors/legacy/sealing': 'actors/disk/folder',
  'actors/legacy/views': 'actors/(member/composing/effects|member/durable/recovering|operating/offline)',
  'actors/legacy/pages': 'actors/member/composing/system-pages',
  'actors/legacy/tools/rules': 'actors/toolkit/link/replica',
  'actors/legacy/memos': 'actors/objects/(serving/memos|replica/rows/derived)',
  'actors/legacy/receipt-pages': 'actors/objects/replica/stored/(receipts|stored-rows)',
  'actors/legacy/limiter-names': 'actors/adapters/express-rate-limit',
  'lib/legacy/rules': '(lib/durable/(records|cursor|replay)|actors/operating/offline)',
  'lib/legacy/votes': '(actors/cli/disk-survey|lib/node/node)',
};

module.exports = {
  forbidden: [
    ...upwards('actors', [
      'types',
      'disk',
      'codec',
      'store',
      'queues',
      'host',
      'messages',
      'member',
      'operating',
      'node',
      'inspector',
      'api',
      '.',
    ]),
    ...upwards('actors/host', [
      ...['nact', 'runtime', 'logging', 'options', 'incarnation', 'journal', 'replica'],
      ...['.', 'shards', 'callbacks', 'reports'],
    ]),
    ...upwards('actors/objects', [
      ...['model', 'replica', 'client', 'run', 'coordinator'],
      ...['journal', 'transactions', 'indexes', 'executor', 'serving', '.'],
    ]),
    ...upwards('actors/objects/replica', ['records', 'rows', 'stored', '.']),
    ...upwards('lib', [
      ...['member', 'wire', 'membership', 'legacy', 'keying', 'trace', 'links', 'multicasts'],
      ...['state', 'p2p', 'requests', 'durable', 'group', 'inspection', 'node', 'partitions'],
    ]),
    ...Object.entries(legacyDoors).map(([file, importers]) => ({
      name: 'legacy-stays-apart',
      comment: 'only the place that meets an old format imports its reader',
      severity: 'error',
      from: { path: '^(lib|transport|actors)/', pathNot: ['^(lib|actors)/legacy/', `^${importers}\\.ts$`] },
      to: { path: `^${file}\\.ts$` },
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
        { path: '^actors/', pathNot: '^actors/(cli|toolkit|gateway|inspector/page|telemetry|adapters)/' },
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
        { path: '^actors/telemetry/' },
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
          '^actors/(toolkit/|common/|legacy/tools/|(api|sharding)/index)',
          plainHelpers,
          packages('nact', 'rxjs', 'croner'),
        ],
        {
          builtins: true,
        },
      ),
      comment: "the toolkit uses the public API alone, as a user's program would",
    },
    {
      ...only(
        'adapters',
        { path: '^actors/adapters/' },
        [
          '^actors/(adapters/|common/contents|legacy/limiter-names|(toolkit/)?index)',
          packages('nact', 'express-session', 'socket.io-adapter'),
        ],
        { builtins: true },
      ),
      comment: "adapters use the public API, the marks of users' data, and the packages whose classes they extend",
    },
    {
      ...only(
        'objects',
        { path: '^actors/(objects|common)/' },
        [
          '^actors/(objects/|common/|legacy/(memos|receipt-pages)|(api|sharding)/index|api/tablets|store/tablet-types)',
          plainHelpers,
          packages('nact', 'rxjs', '@standard-schema/spec'),
        ],
        { builtins: true },
      ),
      comment: 'objects use the public API and tablets alone, and so does what they share with the toolkit',
    },
    {
      ...only(
        'gateway',
        { path: '^actors/gateway/' },
        [
          '^actors/(gateway/|common/|(objects/|sharding/|toolkit/)?index)',
          plainHelpers,
          packages('nact', 'rxjs', '@standard-schema/spec'),
        ],
        { builtins: true },
      ),
      comment: 'the gateway uses the public API alone',
    },
    {
      ...only('client', { path: '^actors/client/' }, ['^actors/client/'], { builtins: false }),
      comment: 'the client runs in browsers, and imports only itself',
    },
    {
      name: 'waiting-below-layers',
      comment: 'every layer of actors may sleep and take turns, so these two import none',
      severity: 'error',
      from: { path: '^actors/common/(sleep|semaphore)\\.ts$' },
      to: { path: '^actors/' },
    },
    {
      name: 'nodes-do-not-use-the-gateway',
      comment: 'a process without a gateway loads nothing of it',
      severity: 'error',
      from: { path: '^actors/', pathNot: '^actors/(gateway|client)/' },
      to: { path: '^actors/(gateway|client)/' },
    },
    {
      name: 'nodes-do-not-use-objects',
      comment: 'a process without objects loads nothing of them',
      severity: 'error',
      from: {
        path: '^actors/',
        pathNot: '^actors/(objects/|gateway/|testkit/|packing/|cli/disk-objects|legacy/(memos|receipt-pages))',
      },
      to: { path: '^actors/objects/' },
    },
    {
      name: 'adapters-apart',
      comment: 'a user of one adapter need not install the packages of the others',
      severity: 'error',
      from: { path: '^actors/adapters/([^/]+)' },
      to: { path: '^actors/adapters/', pathNot: '^actors/adapters/($1|node|limiters|listening|maps|sessions)' },
    },
    {
      name: 'nodes-do-not-use-the-toolkit',
      comment: 'a process that uses no tool loads none',
      severity: 'error',
      from: {
        path: '^actors/',
        pathNot: '^actors/(toolkit/|adapters/|gateway/|packing/|legacy/(tools/|limiter-names))',
      },
      to: { path: '^actors/(toolkit|adapters)/' },
    },
    {
      name: 'the-gateway-loads-no-tool',
      comment: 'it needs only the types of maps',
      severity: 'error',
      from: { path: '^actors/gateway/' },
      to: { path: '^actors/toolkit/', dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'nodes-do-not-use-sharding',
      comment: 'a process without sharded actors loads nothing of them',
      severity: 'error',
      from: { path: '^actors/', pathNot: '^actors/(sharding|objects|gateway|toolkit|adapters|cli|testkit|packing)/' },
      to: { path: '^actors/sharding/' },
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
      from: { path: '^actors/telemetry/', pathNot: '^actors/telemetry/prometheus' },
      to: { path: '^node_modules/prom-client/' },
    },
    {
      name: 'nodes-do-not-use-telemetry',
      comment: 'who does not import telemetry pays nothing for it, and need not have what it takes',
      severity: 'error',
      from: { path: '^actors/', pathNot: '^actors/telemetry/' },
      to: { path: '^actors/telemetry/' },
    },
    {
      name: 'page',
      comment: 'what runs in the browser imports lib, its own files and types: there is no node there',
      severity: 'error',
      from: { path: '^actors/inspector/page/' },
      to: { pathNot: ['^actors/inspector/page/', '^lib/'], dependencyTypesNot: ['type-only'] },
    },
    {
      ...only(
        'actors-tools',
        { path: '^actors/cli/' },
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
          '^(dist/)?actors/(client/|gateway/|objects/|sharding/|telemetry/|testkit/|toolkit/)?index\\.(js|d\\.ts|ts)$',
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
      name: 'actors-do-not-use-their-tools',
      comment: 'the command line is a user of the library, not a part of it',
      severity: 'error',
      from: { path: '^actors/', pathNot: '^actors/cli/' },
      to: { path: '^actors/cli/' },
    },
    {
      name: 'nodes-do-not-use-the-test-kit',
      comment: 'the test kit drives nodes, and no node needs it',
      severity: 'error',
      from: { path: '^actors/', pathNot: '^actors/testkit/' },
      to: { path: '^actors/testkit/' },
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
      from: { path: '^actors/', pathNot: '^actors/packing/' },
      to: { path: '^actors/packing/', dependencyTypesNot: ['dynamic-import'] },
    },
    { name: 'no-cycles', severity: 'error', from: {}, to: { circular: true } },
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
