/** Parsers and checks for the arguments of the command line. Each error says what is allowed. */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { properties, type Property } from '../checker/finding.js';
import { ifPossible } from '../../storage/disk/failures.js';
import { isMetadata } from '../../groups/host/options/claims.js';

/** A whole number from `least` to `most`. */
export function wholeNumber(least: number, most: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (!/^\d+$/.test(text) || value < least || value > most) {
      throw new InvalidArgumentError(`Must be a whole number from ${least} to ${most}.`);
    }
    return value;
  };
}

/**
 * Ends the command with an error for a surplus argument, a missing option, or a flag of another transport. The help text
 * declares the last two: an option's description ends with `(required)`, or begins with the name of its transport.
 * commander's own `requiredOption` would report the missing option before a mistyped one, and so hide the cause.
 */
export function checkArguments(command: Command): void {
  const { registeredArguments: taken, args, options } = command;
  const { transport, servers } = command.opts<{ transport?: string; servers?: unknown }>();
  const isGiven = (option: Option): boolean => command.getOptionValue(option.attributeName()) !== undefined;
  const surplus = args[taken.length];
  if (surplus !== undefined && taken.at(-1)?.variadic !== true)
    command.error(`error: unexpected argument '${surplus}'`);
  const missing = options.find((option) => option.description.endsWith('(required)') && !isGiven(option));
  if (missing) command.error(`error: option '${missing.flags}' is missing`);
  for (const option of options.filter(isGiven)) {
    const needed = /^(udp|tcp|nats): /.exec(option.description)?.[1] ?? transport;
    if (needed !== transport) command.error(`error: --${option.name()} works only with --transport ${String(needed)}`);
  }
  if (transport === 'nats' && servers === undefined) command.error('error: --transport nats needs --servers');
}

/** Names of the checker's properties, with commas between. */
export function propertiesIn(text: string): readonly Property[] {
  return text.split(',').map((word) => {
    const property = properties.find((name) => name === word.trim());
    if (property) return property;
    throw new InvalidArgumentError(`'${word}' is not a property; known are ${properties.join(', ')}.`);
  });
}

/** The flag `--metadata` of the commands that ask a domain from outside. */
export function metadataOption(): Option {
  return new Option('--metadata <JSON>', "what the nodes' authorize gets as the metadata of this command")
    .env('NACT_GROUPS_METADATA')
    .argParser(metadataIn);
}

/** A JSON object of strings. */
function metadataIn(text: string): Record<string, string> {
  const value = ifPossible((): unknown => JSON.parse(text));
  if (isMetadata(value)) return value;
  throw new InvalidArgumentError('Must be a JSON object of strings, such as {"role":"operator"}.');
}

/** An address with a port. */
export function endpoint(text: string): { address: string; port: number } {
  const found = /^(?:(\d{1,3}(?:\.\d{1,3}){3})|\[([\da-f:]+)\]):(\d{1,5})$/i.exec(text);
  if (!found || Number(found[3]) > 65_535)
    throw new InvalidArgumentError('Must be an address with a port: ADDR:PORT, or [ADDR]:PORT for IPv6.');
  return { address: (found[1] ?? found[2]) as string, port: Number(found[3]) };
}
