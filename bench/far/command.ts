/** The command `far`: a group whose members are at sites far apart. */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { type Outcome, perform } from '../command.js';
import { MeasurementFailed } from '../crew.js';
import { commandLine, jsonHelp, list, number, oneOf, readArgs, size } from '../options.js';
import { connect } from '../remote.js';
import { formatTable } from '../table.js';
import type { Track } from '../track.js';
import type { Case, Figures, Measurer } from './measure.js';

const tcpNeeds = 'tcp needs Linux with user namespaces, /dev/net/tun, and the commands unshare, ip and perl';

const help = `Measures a group with one member at each of several sites: joining, asking, sending, a state, a crash.

${commandLine('far')} [options]

  --transports udp,tcp   udp: a wrapper delays and loses datagrams; tcp: a switch does so with IP packets
  --delays 50,150,300    milliseconds one way
  --jitter 10            percent of the delay that a packet may take more or less
  --loss 1               percent of the packets that are lost
  --windows 1m,4m        limits.windowBytes (k: 1024, m: 1024 k)
  --congestion bbr       TCP's congestion control: bbr, cubic or reno
  --sites 3              number of processes
  --seconds 15           how long the youngest member multicasts, 1000 bytes at a time in total order
  --state 16m            size of the state that a joiner receives
${jsonHelp}
  --quick                50 ms, a window of 1m, two seconds and a state of 1m
  --help

"of window" is the throughput as a share of one window in each round trip. "sent" is all bytes for each byte of payload.
"restarts" counts nodes that were excluded, or had founded a second domain.
${tcpNeeds}.
`;

const text = { type: 'string' } as const;
const flag = { type: 'boolean' } as const;
const spec = {
  transports: text,
  delays: text,
  jitter: text,
  loss: text,
  windows: text,
  congestion: text,
  sites: text,
  seconds: text,
  state: text,
  json: text,
  quick: flag,
  help: flag,
};
const mebibyte = 1024 ** 2;
const caseMillisMax = 14 * 60_000;

function readPlan(args: readonly string[]): { plan: Case[]; json: string | undefined } | null {
  const values = readArgs(args, spec);
  if (values.help) return null;
  const { quick = false } = values;
  const transports = list('transports', values.transports ?? 'udp,tcp', (item) =>
    oneOf('transports', item, ['udp', 'tcp'] as const),
  );
  const delays = list('delays', values.delays ?? (quick ? '50' : '50,150,300'), (item) =>
    number('delays', item, 1, 1000, false),
  );
  const windows = list('windows', values.windows ?? (quick ? '1m' : '1m,4m'), (item) =>
    size('windows', item, 4096, 64 * mebibyte),
  );
  const jitter = number('jitter', values.jitter ?? '10', 0, 100, false) / 100;
  const loss = number('loss', values.loss ?? '1', 0, 20, false) / 100;
  const common = {
    congestion: oneOf('congestion', values.congestion ?? 'bbr', ['bbr', 'cubic', 'reno']),
    sites: number('sites', values.sites ?? '3', 3, 16, true),
    seconds: number('seconds', values.seconds ?? (quick ? '2' : '15'), 0.1, 300, false),
    stateBytes: size('state', values.state ?? (quick ? '1m' : '16m'), 1, 256 * mebibyte),
  };
  const plan = transports.flatMap((transport) =>
    delays.flatMap((delay) =>
      windows.map((windowBytes) => ({ ...common, transport, path: { delay, jitter, loss }, windowBytes })),
    ),
  );
  return { plan, json: values.json };
}

/** Measures one case. The switch for TCP gets a network of its own, which ends with its processes. */
async function measureCase(each: Case): Promise<Figures> {
  const file = fileURLToPath(new URL('./measure.js', import.meta.url));
  const isSwitched = each.transport === 'tcp';
  const args = isSwitched ? ['--map-root-user', '--net', process.execPath, file] : [file];
  const child = spawn(isSwitched ? 'unshare' : process.execPath, args, { stdio: ['ignore', 2, 2, 'ipc'] });
  try {
    return await connect<Measurer>('the sites', child).call('measure', each, caseMillisMax);
  } finally {
    // it ends its nodes, and then itself
    if (child.connected) child.disconnect();
  }
}

type Row = Case & Figures;
const seconds = (millis: number): string => (millis / 1000).toFixed(1);
const columns: Readonly<Record<string, (row: Row) => string | number>> = {
  transport: (row) => row.transport,
  'one way ms': (row) => row.path.delay,
  'window KiB': (row) => row.windowBytes / 1024,
  'MB/s': (row) => row.megabytesPerSecond.toFixed(2),
  'of window': (row) => ((row.megabytesPerSecond * 1000 * 2 * row.path.delay) / row.windowBytes).toFixed(2),
  sent: (row) => row.bytesPerByte.toFixed(2),
  'ask ms': (row) => row.ask.toFixed(0),
  'join s': (row) => seconds(row.join),
  'state s': (row) => seconds(row.state),
  'crash s': (row) => seconds(row.crash),
  suspicions: (row) => row.suspicions,
  restarts: (row) => row.restarts,
};

async function measure(plan: readonly Case[], to: Track): Promise<Outcome> {
  const rows: Row[] = [];
  for (const each of plan) {
    to.tell(`${each.transport}, ${each.path.delay} ms, a window of ${each.windowBytes / 1024} KiB`);
    try {
      rows.push({ ...each, ...(await measureCase(each)) });
    } catch (error) {
      if (!(error instanceof MeasurementFailed)) throw error;
      to.tell(`not measured: ${error.message}${each.transport === 'tcp' ? ` (${tcpNeeds})` : ''}`);
    }
    to.done();
  }
  const lines = rows.map((row) => Object.values(columns).map((cell) => String(cell(row))));
  return {
    tables: formatTable(Object.keys(columns), lines, 1),
    figures: { rows },
    isPartial: rows.length < plan.length,
  };
}

/** Runs the measurement. Resolves with the exit status: 1 if a case could not be measured. */
export function run(args: readonly string[]): Promise<number> {
  const subject = (): string => 'a process for each site, with a key and the default detector';
  return perform(args, { name: 'far', help, readPlan, subject, parts: (plan) => plan.length, measure });
}
