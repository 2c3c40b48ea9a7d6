/** Systems in one process for tests, on a network in memory. They leave when the test ends. */
import type { ExecutionContext } from 'ava';
import { start, type Ref } from 'nact';
import { filter, firstValueFrom, take, timeout, type Observable } from 'rxjs';
import winston, { type Logger } from 'winston';
import Stream from 'node:stream';
import {
  domain,
  groups,
  leaveDomain,
  memory,
  memoryHub,
  views,
  type GroupRef,
  type GroupsOptions,
  type MemoryHub,
  type View,
} from '../../actors/index.js';
import { patience } from './waiting.js';

/** A logger that remembers its lines: `level message`. */
export function rememberingLogger(): { logger: Logger; lines: string[] } {
  const lines: string[] = [];
  const stream = new Stream.Writable({
    write(chunk, _encoding, done) {
      lines.push(String(chunk).trim());
      done();
    },
  });
  const logger = winston.createLogger({
    level: 'debug',
    format: winston.format.printf(({ level, message }) => `${level} ${String(message)}`),
    transports: [new winston.transports.Stream({ stream })],
  });
  return { logger, lines };
}

const cuttingHubs = new WeakSet<MemoryHub>();

/** A network whose rule cuts nodes off. Its systems have a short timeout, so that they exclude such a node soon. */
export const cuttingHub: typeof memoryHub = (rule) => {
  const hub = memoryHub(rule);
  cuttingHubs.add(hub);
  return hub;
};

/** A network of which nodes can be cut off: to the others they are as good as killed. */
export function cuttable(t: ExecutionContext): { readonly hub: MemoryHub; readonly cut: (node: Ref<never>) => void } {
  const off = new Set<string>();
  const hub = cuttingHub(({ from, to }) => ({ kind: off.has(from) || off.has(to) ? 'drop' : 'pass' }));
  const cut = (node: Ref<never>) => {
    // so that it can leave
    t.teardown(() => off.clear());
    const { self, views: states } = domain(node);
    states.pipe(take(1)).subscribe(({ nodes }) => {
      for (const { id, address } of nodes) if (id === self) off.add(address);
    });
  };
  return { hub, cut };
}

/**
 * Options for tests in which no node fails. With a short timeout their members would wedge whenever a busy
 * machine or an assertion holds up the process.
 */
export const patient = { detector: { heartbeat: 50, timeout: 20_000, discovery: 100 } } as const;

/** A system on the hub. It is {@link patient}, unless that is a {@link cuttingHub}. */
export function system(
  t: ExecutionContext,
  hub: MemoryHub,
  name: string,
  options: Partial<GroupsOptions> = {},
): Ref<unknown> {
  const ref = start(
    groups({
      domain: 'd',
      name,
      transport: memory(hub),
      logger: rememberingLogger().logger,
      detector: cuttingHubs.has(hub) ? { ...patient.detector, timeout: 400 } : patient.detector,
      onFailure: () => undefined,
      ...options,
    }),
  );
  t.teardown(async () => {
    try {
      await leaveDomain(ref);
    } catch {
      // has left already
    }
  });
  return ref;
}

/** The first value that fits. */
export function first<T>(source: Observable<T>, fits: (value: T) => boolean): Promise<T> {
  return firstValueFrom(source.pipe(filter(fits), timeout(patience)));
}

/** The first view with so many members. */
export function viewOf(ref: GroupRef<never>, members: number): Promise<View> {
  return first(views(ref), (view) => view.members.length === members);
}

/** A list that grows by what it is sent. */
export const append = (state: readonly number[], message: number): readonly number[] => [...state, message];
