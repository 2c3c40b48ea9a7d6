/** Parsers for arguments of the command line. Each returns the value or throws an error that says what is allowed. */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { propertyNames } from './check.js';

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

/** A weight, for which `groups` allows halves. */
export function weight(text: string): number {
  const value = Number(text);
  // not commander's error: `groups` refuses the other wrong weights, and both end with the same exit status
  if (text.trim() === '' || Number.isNaN(value))
    throw new Error(`'${text}' is not a weight: give a number such as 2 or 1.5`);
  return value;
}

/**
 * Ends the command with an error if one of these options is missing. commander's own `requiredOption` would report the
 * missing option before a mistyped one, and so hide the cause.
 */
export function requireOptions(command: Command, ...names: readonly string[]): void {
  for (const option of command.options) {
    const name = option.attributeName();
    if (!names.includes(name) || command.getOptionValue(name) !== undefined) continue;
    command.error(`error: option '${option.flags}' is missing`);
  }
}

/** Ends the command with an error that names the first argument that it does not take. */
export function refuseSurplus(command: Command): void {
  const { registeredArguments: taken, args } = command;
  const surplus = args[taken.length];
  if (surplus !== undefined && taken.at(-1)?.variadic !== true)
    command.error(`error: unexpected argument '${surplus}'`);
}

/** Names of the checker's properties, with commas between. */
export function propertiesIn(text: string): ReturnType<typeof propertyNames> {
  try {
    return propertyNames(text);
  } catch (error) {
    throw new InvalidArgumentError(error instanceof Error ? error.message : String(error));
  }
}

/** The flag `--metadata` of the commands that ask a domain from outside. */
export function metadataOption(): Option {
  return new Option('--metadata <JSON>', "what the nodes' authorize gets as the metadata of this command")
    .env('NACT_GROUPS_METADATA')
    .argParser(metadataIn);
}

/** A JSON object of strings. */
function metadataIn(text: string): Record<string, string> {
  try {
    const value: unknown = JSON.parse(text);
    const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
    if (isObject && Object.values(value).every((each) => typeof each === 'string'))
      return value as Record<string, string>;
  } catch {
    // the error below shows the form
  }
  throw new InvalidArgumentError('Must be a JSON object of strings, such as {"role":"operator"}.');
}

/** An address with a port. */
export function endpoint(text: string): { address: string; port: number } {
  const found = /^(?:(\d{1,3}(?:\.\d{1,3}){3})|\[([\da-f:]+)\]):(\d{1,5})$/i.exec(text);
  if (!found || Number(found[3]) > 65_535)
    throw new InvalidArgumentError('Must be an address with a port: ADDR:PORT, or [ADDR]:PORT for IPv6.');
  return { address: (found[1] ?? found[2]) as string, port: Number(found[3]) };
}
