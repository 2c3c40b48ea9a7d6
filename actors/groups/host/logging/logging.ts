/**
 * Logging: the library's logger, and a nact logger that writes to it, for actors whose system has no logging.
 */
import { inspect } from 'node:util';
import type { Logger as ActorLogger } from 'nact';
import type winston from 'winston';
import type { Logger } from 'winston';
import { withoutContents } from '../../../../lib/contents.js';
import type { NactRef } from '../nact/nact-internals.js';
import { escaped } from './escaping.js';
import loadWinston from './winston.cjs';

/**
 * Creates a logger that writes warnings and errors to standard error, one line each. It has those of winston's methods
 * that the library calls. `own` are the fields of each line.
 */
export function consoleLogger(own: object = {}): Logger {
  const isLevelEnabled = (level: string): boolean => level === 'error' || level === 'warn';
  const log = (level: string, message: string, fields: object = {}): void => {
    if (!isLevelEnabled(level)) return;
    process.stderr.write(`${line({ ...own, ...fields, level, message, timestamp: new Date().toISOString() })}\n`);
  };
  const at = (level: string) => (message: string, fields?: object) => log(level, message, fields);
  const methods = { error: at('error'), warn: at('warn'), info: at('info'), debug: at('debug') };
  return { ...methods, log, isLevelEnabled, child: consoleLogger } as unknown as Logger;
}

/**
 * A winston format that writes each entry on one line: `time level message key=value ...`. All lines of the library have the fields
 * `domain` and `node`. Lines of a member, and those that its function writes to `ctx.log`, also have `actor`, `group` and `view`. If
 * programs read your log, use `winston.format.json()` instead: it has the same fields.
 *
 * @example
 * ```ts
 * import winston from 'winston';
 * const logger = winston.createLogger({ format: logFormat(), transports: [new winston.transports.Console()] });
 * start(groups({ domain: 'shop', logger }));
 * ```
 */
export function logFormat(): winston.Logform.Format {
  const { format } = loadWinston();
  return format.combine(format.timestamp(), format.printf(line));
}

/**
 * Returns the same logger, but one that writes each message as it is, even with a `%`, and {@link escaped}. All log
 * lines of the library go through here. It redacts the users' data in an entry, and writes an unredacted copy at the
 * level `debug`.
 *
 * Log lines contain text from other nodes and from users. If such text has a `%d` in it, winston takes the fields of
 * the line for an argument of the message, and drops them.
 *
 * If the logger is not winston's, a `%` gets no special care: only its author knows what that means there.
 */
export function literalLogger(logger: Logger): Logger {
  const { levels, write } = logger as Partial<Logger>;
  if (levels === undefined || typeof write !== 'function') return escapingLogger(logger);
  const log = logger.log as (...entry: unknown[]) => Logger;
  return Object.create(logger, {
    // winston's `info`, `warn` and so on, and those of child loggers, call this method for every entry with fields
    log: {
      value(this: Logger, ...entry: unknown[]): Logger {
        const [level, message, fields] = entry;
        if (typeof message !== 'string' || !message.includes('%')) return log.apply(this, entry);
        this.write({ ...this.defaultMeta, ...(fields as object | undefined), level, message });
        return this;
      },
    },
    // every entry ends here, also one without fields and one of a child logger
    write: {
      value(entry: { readonly level: string }): boolean {
        const isWhole = wholeLevels.includes(entry.level);
        const hasRoom = logger.write(fieldsAs(entry, isWhole ? escaped : forAll));
        if (!isWhole && wantsCopy(logger, Object.values(entry)))
          logger.write({ ...fieldsAs(entry, escaped), level: 'debug', [Symbol.for('level')]: 'debug' });
        return hasRoom;
      },
    },
  }) as Logger;
}

/** The levels whose entries keep users' data. */
const wholeLevels = ['debug', 'silly'];

/** A text redacted and escaped, for the levels above `debug`. */
function forAll(text: string): string {
  return escaped(withoutContents(text));
}

/** True if one of these parts of an entry quotes users' data, and the logger says that it takes the level `debug`. */
function wantsCopy(logger: Logger, parts: readonly unknown[]): boolean {
  const hasContents = parts.some((part) => typeof part === 'string' && withoutContents(part) !== part);
  return hasContents && (logger as Partial<Logger>).isLevelEnabled?.('debug') === true;
}

/** A copy of an entry with `show` applied to each string. A format may print any field as it is, such as `stack`. */
function fieldsAs(fields: object, show: (text: string) => string): object {
  const copy: Record<string | symbol, unknown> = { ...fields };
  for (const [name, value] of Object.entries(copy)) if (typeof value === 'string') copy[name] = show(value);
  // winston's format `splat` would take the original fields from there
  delete copy[Symbol.for('splat')];
  return copy;
}

/** Redacts and escapes for a logger that is not winston's. The result has only the methods that the library calls. */
function escapingLogger(logger: Logger): Logger {
  const shown = (parts: readonly unknown[], show: (text: string) => string): unknown[] =>
    parts.map((part) => {
      if (typeof part === 'string') return show(part);
      return typeof part === 'object' && part !== null ? fieldsAs(part, show) : part;
    });
  const write = (name: 'log' | 'error' | 'warn' | 'info' | 'debug', entry: readonly unknown[]): void => {
    const [level, message, fields] = name === 'log' ? entry : [name, ...entry];
    const isWhole = wholeLevels.includes(level as string);
    Reflect.apply(logger[name], logger, shown(entry, isWhole ? escaped : forAll));
    if (!isWhole && wantsCopy(logger, [message, ...Object.values((fields ?? {}) as Record<string, unknown>)]))
      write('debug', [message, fields]);
  };
  const methods = (['log', 'error', 'warn', 'info', 'debug'] as const).map((name) => [
    name,
    (...entry: unknown[]): void => write(name, entry),
  ]);
  return {
    ...Object.fromEntries(methods),
    isLevelEnabled: (level: string) => isWritten(logger, level),
    child: (fields: object) => escapingLogger(withFields(logger, fields)),
  } as Logger;
}

/** Returns a logger that adds these fields to each line. It reads getters among them anew for each line. */
export function withFields(logger: Logger, fields: object): Logger {
  // a logger that only looks like winston's may have no `child`
  return typeof (logger as Partial<Logger>).child === 'function' ? logger.child(fields) : logger;
}

/** False if no transport takes lines of this level. winston would format such a line before it drops it. */
export function isWritten(logger: Logger, level: string): boolean {
  return (logger as Partial<Logger>).isLevelEnabled?.(level) ?? true;
}

/** `time level message key=value ...` */
function line(info: winston.Logform.TransformableInfo): string {
  const { level, message, timestamp, ...fields } = info;
  const rest = Object.entries(fields)
    .filter(([, value]) => value !== undefined && value !== '')
    .map(([key, value]) => ` ${key}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    .join('');
  return escaped(`${String(timestamp)} ${level} ${String(message)}${rest}`);
}

/** Creates a nact logger that writes to a winston logger. `fieldsOf` returns the fields of each line. */
export function actorLogger(logger: Logger, fieldsOf: (ref: NactRef) => object, ref: NactRef): ActorLogger {
  const fields = (): object => fieldsOf(ref);
  // nact's loggers take any value as a message
  const at = (level: string) => (message: unknown) => void logger.log(level, textOf(message), fields());
  return {
    trace: at('silly'),
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    critical: at('error'),
    event: (name, properties: unknown) => void logger.info(name, { ...fields(), properties }),
    exception: (exception: unknown) => void logger.error(textOf(exception), fields()),
    metric: (name, values: unknown) => void logger.info(name, { ...fields(), values }),
  };
}

/** A value as text for the log: the stack of an error, a string as it is, and anything else as `console.log` prints it. */
export function textOf(value: unknown): string {
  if (value instanceof Error) return value.stack ?? String(value);
  return typeof value === 'string' ? value : inspect(value, { depth: 4, breakLength: Infinity });
}
