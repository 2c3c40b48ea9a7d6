/**
 * Explores the life cycle of a member in every order of events. The member is the real state machine. The core, the
 * mailbox and the user around it are small models, with a bound on what goes wrong.
 */
import test from 'ava';
import { firstPhase, isSettled, type MemberEvent, type MemberPhase, stepMember } from '../../lib/member-phase.js';

type Kind = 'replicated' | 'plain' | 'divisible';
type Item = 'state' | 'delivery' | 'left' | 'healed' | 'boundary' | 'refetch' | 'stay';

interface World {
  readonly kind: Kind;
  phase: MemberPhase;
  /** The member's place in the core, and the requests that the core has not seen yet. */
  core: 'out' | 'in' | 'leaving' | 'tentative';
  inbox: ('join-group' | 'leave-group' | 'tentative')[];
  mailbox: Item[];
  /** True if the actor has dropped a delivery since it got the group's state. */
  hasGap: boolean;
  isHolding: boolean;
  wasStopped: boolean;
  /** True from a tentative leave until the member stays. */
  mayEnd: boolean;
  /** How often the surroundings may still disturb the member. */
  faults: number;
}

const faultsMax = 5;
const end = { kind: 'end', error: new Error('ended'), status: 'left', fault: undefined } as const;

function must(holds: boolean, what: string): void {
  if (!holds) throw new Error(what);
}

function join(world: World): void {
  raise(world, { kind: 'join', ownsState: world.kind === 'plain', hasToMerge: world.kind === 'divisible' });
}

function raise(world: World, event: MemberEvent): void {
  const { phase, effects } = stepMember(world.phase, event);
  world.phase = phase;
  if (event.kind === 'give-way' || event.kind === 'stay')
    world.mayEnd = phase.kind === 'leaving' && (world.mayEnd || effects.length > 0);
  for (const effect of effects) {
    if (effect.kind === 'join-group') {
      must(!world.wasStopped, 'a member that has begun to leave joins again');
      world.isHolding = phase.kind === 'merging';
    }
    if (effect.kind === 'leave-group' && effect.isTentative) world.inbox.push('tentative');
    else if (effect.kind === 'join-group' || effect.kind === 'leave-group') world.inbox.push(effect.kind);
    else if (effect.kind === 'send-held') world.isHolding = false;
    else if (effect.kind === 'rejoin' && !effect.backsOff) join(world);
    else if (effect.kind === 'finish') finish(world);
    else if (effect.kind === 'clean-up') world.mailbox = [];
  }
}

/** The core would take a successor's join for that of this member, and then carry out this member's leave. */
function finish(world: World): void {
  must(world.core === 'out' && !world.inbox.includes('join-group'), 'a member ends while the core still has it');
  raise(world, end);
}

function takeRequest(world: World): void {
  const request = world.inbox.shift();
  if (request !== 'join-group') {
    if (world.core !== 'out') world.core = request === 'tentative' && world.core === 'in' ? request : 'leaving';
    return;
  }
  must(world.core === 'out', 'a member asks to join while it is in the group');
  world.core = 'in';
  world.mailbox.push('state');
}

function takeItem(world: World): void {
  const item = world.mailbox.shift();
  if (item === 'state' && world.phase.replica !== 'discarded') {
    world.hasGap = false;
    raise(world, { kind: 'state-installed' });
  } else if (item === 'delivery') world.hasGap ||= world.phase.replica === 'discarded';
  else if (item === 'boundary') raise(world, { kind: 'caught-up', ownsState: world.kind === 'plain' });
  else if (item === 'left' || item === 'healed') raise(world, { kind: item, why: '' });
  else if (item === 'refetch' || item === 'stay') raise(world, { kind: item });
}

function out(world: World, item: Item): void {
  world.core = 'out';
  world.mailbox.push(item);
}

function leave(world: World, fault: string | undefined, isWithNode = false): void {
  const dropsTransfer = world.phase.replica === 'awaited' && world.mailbox[0] === 'state';
  world.wasStopped = true;
  raise(world, { kind: 'leave', fault, dropsTransfer, isWithNode });
  if (isWithNode) world.inbox.push('leave-group');
}

function exclude(world: World, waits = false): void {
  world.inbox = [];
  if (world.core === 'in') raise(world, { kind: 'stay' });
  out(world, 'boundary');
  raise(world, { kind: 'reincarnate', hasToMerge: world.kind === 'divisible', waits });
  if (world.phase.kind === 'leaving') raise(world, end);
}

type Moves = Record<string, readonly [isPossible: (world: World) => boolean, play: (world: World) => unknown]>;
const always = (): boolean => true;

/** What happens by itself sooner or later. */
const progress: Moves = {
  'the core takes a request': [({ inbox }) => inbox.length > 0, takeRequest],
  'the core lets the member go': [
    ({ core }) => core === 'leaving' || core === 'tentative',
    (world) => out(world, 'left'),
  ],
  'the actor takes an item': [({ mailbox }) => mailbox.length > 0, takeItem],
  'the wait is over': [({ phase }) => phase.kind === 'waiting', join],
  'the member offers': [(it) => it.phase.kind === 'merging' && isSettled(it), (it) => raise(it, { kind: 'offered' })],
};

const faults: Moves = {
  'a delivery': [({ core }) => core !== 'out', ({ mailbox }) => mailbox.push('delivery')],
  'the replica diverges': [always, (world) => raise(world, { kind: 'refetch' })],
  'a late back-off ends': [always, join],
  'a late offer': [always, (world) => raise(world, { kind: 'offered' })],
  'the disk fails in a recovery': [
    ({ mailbox }) => mailbox[0] === 'state',
    (world) => {
      world.mailbox[0] = 'refetch';
      raise(world, { kind: 'state-failed' });
    },
  ],
  'the partition heals': [
    ({ kind, core }) => kind === 'divisible' && core !== 'out',
    (world) => {
      out(world, 'healed');
      raise(world, { kind: 'heal' });
    },
  ],
  'the node is excluded': [always, exclude],
  'the node is excluded, and has rows to fetch': [({ kind }) => kind === 'replicated', (world) => exclude(world, true)],
  'the member gives way': [({ kind }) => kind === 'replicated', (world) => raise(world, { kind: 'give-way' })],
  'it becomes the last one': [
    ({ core }) => core === 'tentative',
    (world) => {
      world.core = 'in';
      world.mailbox.push('stay');
    },
  ],
  'the user leaves': [always, (world) => leave(world, undefined)],
  'the supervisor stops it': [always, (world) => leave(world, 'it threw')],
  'the node leaves': [always, (world) => leave(world, undefined, true)],
};

function check(world: World): void {
  const { phase, mailbox, hasGap, core, wasStopped, isHolding } = world;
  must(phase.behind === mailbox.filter((item) => item === 'boundary').length, 'it miscounts the incarnations');
  must(!hasGap || phase.replica !== 'usable', 'a replica with a gap is used');
  if (Object.values(progress).some(([isPossible]) => isPossible(world))) return;
  must(!wasStopped, 'a member that was stopped does not end');
  must(phase.kind === 'active' && core === 'in' && !isHolding, `a member stays ${phase.kind}`);
}

/** Returns the changes of phase that it has met. Throws with the shortest way to a broken invariant. */
function explore(kind: Kind): { readonly states: number; readonly changes: ReadonlySet<string> } {
  const first: World = {
    kind,
    phase: firstPhase(kind === 'plain'),
    core: 'out',
    inbox: [],
    mailbox: [],
    hasGap: false,
    isHolding: false,
    wasStopped: false,
    mayEnd: false,
    faults: faultsMax,
  };
  const ways = new Map([[JSON.stringify(first), '']]);
  const changes = new Set<string>();
  for (const [key, way] of ways) {
    const before = JSON.parse(key) as World;
    for (const [name, [isPossible, play]] of Object.entries({ ...progress, ...(before.faults > 0 && faults) })) {
      if (!isPossible(before)) continue;
      const world = JSON.parse(key) as World;
      if (name in faults) world.faults -= 1;
      try {
        play(world);
        changes.add(`${before.phase.kind} > ${world.phase.kind}`);
        if (world.phase.kind !== 'gone') check(world);
        else must(world.wasStopped || world.mayEnd, 'a member ends that nobody has stopped');
      } catch (error) {
        throw new Error(`${String(error)}, after: ${way}${name}`, { cause: error });
      }
      const next = JSON.stringify(world);
      if (world.phase.kind !== 'gone' && !ways.has(next)) ways.set(next, `${way}${name}; `);
    }
  }
  return { states: ways.size, changes };
}

const common = ['transferring > active', 'active > rejoining', 'rejoining > waiting', 'leaving > gone'];
const expected: Record<Kind, readonly string[]> = {
  replicated: [
    ...common,
    'waiting > transferring',
    'active > transferring',
    'active > waiting',
    'transferring > leaving',
    'leaving > active',
  ],
  plain: [...common, 'waiting > active', 'waiting > transferring'],
  divisible: [...common, 'waiting > merging', 'merging > active', 'rejoining > merging', 'merging > leaving'],
};

for (const kind of ['replicated', 'plain', 'divisible'] as const) {
  test(`a ${kind} member ends up active or gone, and never uses a replica with a gap, whatever happens`, (t) => {
    const { states, changes } = explore(kind);
    t.log(`${states} states`);
    t.deepEqual(
      expected[kind].filter((change) => !changes.has(change)),
      [],
    );
  });
}
