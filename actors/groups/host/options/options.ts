/**
 * Checks the options of `groups` and fills in the defaults.
 */
import { randomInt } from 'node:crypto';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { inspect } from 'node:util';
import { isMainThread, threadId } from 'node:worker_threads';
import type { Logger } from 'winston';
import { multicastBytesMax, nameBytesMax, queueBytesMax, votersMax, weightMax } from '../../../../lib/limits.js';
import { defaults } from '../../../../lib/state/options.js';
import { encodeUtf8 } from '../../../../lib/wire/utf8.js';
import { optionMillisMax, optionsFault } from '../../../../transport/options.js';
import { local } from '../../../../transport/local/local.js';
import { cacheBytesDefault } from '../../../storage/store/tablets/tablets.js';
import type { DetectorOptions, GroupsOptions, LimitOptions } from '../../types/options.js';
import { InvalidOption } from '../../errors/errors.js';
import { synchronous } from '../runtime/unawaited.js';
import { consoleLogger, literalLogger } from '../logging/logging.js';
import { claimsOption } from './claims.js';
import { keySource } from './keys.js';
import { asScript } from './script.js';

/**
 * The options with all defaults. Only `windowBytes` may still be undefined, because its default depends on the socket.
 */
export type ResolvedOptions = Readonly<ReturnType<typeof resolveOptions>>;

let systems = 0;

/**
 * The name of a node whose user gave none: `host-pid`. Threads other than the main one add their number, and so do all systems of a process
 * after the first. In a container the process often has the id 1, which says nothing, so a random number replaces it.
 */
function defaultName(): string {
  systems += 1;
  const number = process.pid === 1 ? randomInt(2, 1_000_000) : process.pid;
  return `${hostname()}-${number}${isMainThread ? '' : `-t${threadId}`}${systems > 1 ? `-${systems}` : ''}`;
}

const known = [
  'domain',
  'script',
  'name',
  'transport',
  'key',
  'insecure',
  'reload',
  'rekey',
  'authorize',
  'metadata',
  'groups',
  'voters',
  'weights',
  'quorum',
  'logger',
  'trace',
  'limits',
  'detector',
  'rejoin',
  'onFailure',
  'directory',
  'disposable',
] as const satisfies readonly (keyof GroupsOptions)[];

const knownLimits = [
  'windowBytes',
  'queueLengthMax',
  'queueBytesMax',
  'messageBytesMax',
  'backlogBytesMax',
  'behindMax',
  'cacheBytesMax',
] as const satisfies readonly (keyof LimitOptions)[];

const knownTimes = [
  'heartbeat',
  'timeout',
  'timeoutMax',
  'discovery',
] as const satisfies readonly (keyof DetectorOptions)[];

/** Checks options, and makes the directory absolute, as the process may change its own later. Throws {@link InvalidOption}. */
export function resolveOptions(options: GroupsOptions, resolvePath: (path: string) => string = resolve) {
  checkKeys('groups()', options, known);
  const { limits = {}, detector = {} } = options;
  checkKeys('limits', limits, knownLimits);
  checkKeys('detector', detector, knownTimes);
  const timeout = time('timeout', detector.timeout ?? defaults.timeout, 1);
  const name = nameOption('name', options.name ?? defaultName());
  const voters = options.voters === undefined ? 0 : count('voters', options.voters, 1, votersMax);
  const quorum = optional('quorum', options.quorum, isQuorum, "'majority' or 'verified-deaths'");
  const isScript = checkedFlag('script', options.script ?? false);
  const path = optional('directory', options.directory, isPath, "the path of a folder, such as '/srv/shop/data'");
  const directory = path === undefined ? undefined : resolvePath(path);
  const resolved = {
    domain: nameOption('domain', options.domain),
    isScript,
    name,
    transport: optional('transport', options.transport, isFunction, 'one like udpMulticast() or tcp()') ?? local(),
    keys: keySource(options.key, process.env),
    insecure: checkedFlag('insecure', options.insecure ?? false),
    reload: checkedFlag('reload', options.reload ?? false),
    rekey: checkedFlag('rekey', options.rekey ?? false),
    authorize: synchronous(optional('authorize', options.authorize, isFunction, 'a function')),
    groups: options.groups,
    /** The node's metadata and groups, encoded: see claims.ts. */
    metadata: claimsOption(options.metadata, options.groups),
    /** 0 if the user has stated no number. */
    voters,
    directory,
    /**
     * As `directory`, but also set in a script, which opens no folder and still must join the domain of this directory.
     */
    statedDirectory: directory,
    disposable: checkedFlag('disposable', options.disposable ?? false),
    weight: weightOption(options.weights, name),
    isNamed: options.name !== undefined,
    /** False if the node has its weight only by default. */
    statesWeight: typeof options.weights === 'number' || Object.hasOwn(options.weights ?? {}, name),
    quorum: quorum ?? (voters > 0 ? 'majority' : undefined),
    logger: literalLogger(loggerOption(options.logger)),
    trace: optional('trace', options.trace, isTrace, "a file's name or a function"),
    windowBytes: limits.windowBytes === undefined ? undefined : count('limits.windowBytes', limits.windowBytes, 4096),
    queueLengthMax: count('limits.queueLengthMax', limits.queueLengthMax ?? defaults.queueLengthMax, 1),
    queueBytesMax: count('limits.queueBytesMax', limits.queueBytesMax ?? queueBytesMax, 1),
    messageBytesMax: count(
      'limits.messageBytesMax',
      limits.messageBytesMax ?? defaults.messageBytesMax,
      1,
      multicastBytesMax,
    ),
    backlogBytesMax: count('limits.backlogBytesMax', limits.backlogBytesMax ?? defaults.backlogBytesMax, 1),
    behindMax: limits.behindMax === undefined ? undefined : count('limits.behindMax', limits.behindMax, 10),
    cacheBytesMax: count('limits.cacheBytesMax', limits.cacheBytesMax ?? cacheBytesDefault, 1024),
    heartbeat: time('heartbeat', detector.heartbeat ?? defaults.heartbeat, 1),
    timeout,
    timeoutMax: time('timeoutMax', detector.timeoutMax ?? Math.min(3 * timeout, optionMillisMax), 1),
    discovery: time('discovery', detector.discovery ?? defaults.discovery, 0),
    // by default longer than a live process can be silent
    discoveryMax: detector.discovery ?? Math.min(1.5 * timeout, optionMillisMax),
    rejoin: checkedFlag('rejoin', options.rejoin ?? true),
    onFailure: optional('onFailure', options.onFailure, isFunction, 'a function'),
  };
  if (resolved.timeout < 2 * resolved.heartbeat) {
    throw new InvalidOption(
      `detector.timeout (${resolved.timeout} ms) must be at least twice detector.heartbeat (${resolved.heartbeat} ms)`,
    );
  }
  if (voters > 0 && resolved.quorum !== 'majority') {
    throw new InvalidOption(
      `voters: ${voters} needs a majority for every change, and quorum: 'verified-deaths' does not: leave one of them out`,
    );
  }
  if (resolved.rekey && resolved.keys === undefined) {
    throw new InvalidOption(
      'rekey: true needs a domain key, which decides who may get the renewed keys: give all nodes the same one with groups({ key }), ' +
        'NACT_GROUPS_KEY or NACT_GROUPS_KEY_FILE, or with --key-file on the command line',
    );
  }
  if (resolved.quorum === 'verified-deaths' && !noticesStalls(resolved.heartbeat, resolved.timeout)) {
    throw new InvalidOption(
      `detector.heartbeat (${resolved.heartbeat} ms) must be at most an eighth of detector.timeout (${resolved.timeout} ms) ` +
        `with the quorum 'verified-deaths': a node that stood still must notice that before the others can exclude it`,
    );
  }
  if (resolved.timeoutMax < resolved.timeout) {
    throw new InvalidOption(
      `detector.timeoutMax (${resolved.timeoutMax} ms) must be at least detector.timeout (${resolved.timeout} ms)`,
    );
  }
  return isScript ? { ...resolved, ...asScript(resolved, resolved.isNamed ? defaultName() : name) } : resolved;
}

/** True if a node notices every stall that is long enough for others to exclude it. The quorum of verified deaths needs this (rule D15). */
export function noticesStalls(heartbeat: number, timeout: number): boolean {
  return 8 * heartbeat <= timeout;
}

/** Throws {@link InvalidOption} unless `value` is an object with no other keys than these. This catches misspelt options. */
export function checkKeys(what: string, value: unknown, keys: readonly string[]): void {
  const fault = optionsFault(what, value, keys);
  if (fault !== null) throw new InvalidOption(fault);
}

/** Returns the value of an option that may be left out. Throws {@link InvalidOption} unless it fits, and is `what`. */
export function optional<T>(name: string, value: T, fits: (value: unknown) => boolean, what: string): T {
  if (value === undefined || fits(value)) return value;
  throw new InvalidOption(`${name} must be ${what}, not ${inspect(value, { depth: 0 })}`);
}

/** A test for {@link optional}. */
export const isFunction = (value: unknown): boolean => typeof value === 'function';
const isPath = (value: unknown): boolean => typeof value === 'string' && value.trim() !== '' && !value.includes('\0');
const isTrace = (value: unknown): boolean => isFunction(value) || (typeof value === 'string' && value !== '');
const isQuorum = (value: unknown): boolean => value === 'majority' || value === 'verified-deaths';

/** Returns the value of an option. Throws {@link InvalidOption} unless it is true or false. */
export function checkedFlag(name: string, value: boolean): boolean {
  if (typeof value !== 'boolean') throw new InvalidOption(`${name} must be true or false, not ${inspect(value)}`);
  return value;
}

const logged = ['log', 'error', 'warn', 'info', 'debug'] as const satisfies readonly (keyof Logger)[];

function loggerOption(value: GroupsOptions['logger']): Logger {
  if (value === undefined) return consoleLogger();
  const lacks = logged.filter((method) => typeof (value as Partial<Logger> | null)?.[method] !== 'function');
  if (lacks.length === 0) return value;
  throw new InvalidOption(
    `logger must be a winston logger, and ${inspect(value, { depth: 0 })} has no ${lacks.join(', ')}; leave it out to log to the console`,
  );
}

/** Returns the name of a domain or a node. Throws {@link InvalidOption}. */
export function nameOption(option: string, value: unknown): string {
  if (typeof value !== 'string' || value === '')
    throw new InvalidOption(`${option} must be a name, not ${value === '' ? 'an empty string' : String(value)}`);

  if (/[#\u0000-\u001f]/.test(value) || encodeUtf8(value).length > nameBytesMax) {
    throw new InvalidOption(
      `${option} must be at most ${nameBytesMax} bytes without '#' or control characters: ${value}`,
    );
  }
  return value;
}

/** The weight of this node. The user gives it as a number, or in an object with the weights of all nodes by name. */
function weightOption(weights: GroupsOptions['weights'], name: string): number {
  if (weights === undefined || typeof weights === 'number')
    return count('weights', weights ?? defaults.weight, 0, weightMax);
  if (typeof weights !== 'object' || weights === null) {
    throw new InvalidOption(
      `weights must be this node's weight or an object of weights by node name, not ${inspect(weights)}`,
    );
  }
  for (const [node, value] of Object.entries(weights)) count(`weights['${node}']`, value, 0, weightMax);
  return Object.hasOwn(weights, name) ? (weights[name] ?? defaults.weight) : defaults.weight;
}

/** Returns the value of an option. Throws {@link InvalidOption} unless it is a whole number in this range. */
export function count(option: string, value: unknown, least: number, most = Number.MAX_SAFE_INTEGER): number {
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < least || value > most) {
    const range = most < Number.MAX_SAFE_INTEGER ? `from ${least} to ${most}` : `of at least ${least}`;
    throw new InvalidOption(`${option} must be a whole number ${range}, not ${inspect(value, { depth: 0 })}`);
  }
  return value;
}

/** Checks a time in milliseconds of at most an hour. */
function time(option: string, value: unknown, least: number): number {
  return count(`detector.${option} (milliseconds, at most an hour)`, value, least, optionMillisMax);
}
