/**
 * A process with a map of sessions. Its argument is its {@link Setup} as JSON. Each line of its input is a call of the
 * map, such as `set ann in`.
 */
import { createInterface } from 'node:readline';
import { start } from 'nact';
import { domain, groups, type GroupsOptions, leaveDomain, ready, tcp, udpMulticast } from '../../../actors/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';

/** How the process starts. */
export interface Setup extends Omit<GroupsOptions, 'transport' | 'onFailure'> {
  /** Default: the default transport. */
  readonly over?: 'udp' | { readonly listen: string; readonly seeds: string[] };
  /** What it does about a failure of its node. Default: nothing, but it logs unhandled rejections and goes on. */
  readonly handles?: 'by ready' | 'by onFailure' | 'by a ready that it ignores';
}

const tell = (event: string, fields: object = {}): void => console.log(JSON.stringify({ event, ...fields }));
const tellError = (event: string) => (error: Error) => tell(event, { name: error.name, message: error.message });

const { over, handles, ...options } = JSON.parse(process.argv[2] ?? '') as Setup;
const transport = over === 'udp' ? udpMulticast() : over && tcp(over);
const onFailure = handles === 'by onFailure' ? tellError('failure') : undefined;
const system = start(groups({ ...options, transport, onFailure }));
if (handles === 'by ready') ready(system).catch(tellError('failure'));
if (handles === 'by a ready that it ignores') void ready(system);
if (handles === undefined) process.on('unhandledRejection', tellError('unhandled'));

const sessions = sharedMap<string>(system, 'sessions');
sessions.ready().then(() => tell('ready'), tellError('not ready'));
domain(system).views.subscribe(({ nodes }) => tell('view', { size: nodes.length }));

async function call([verb, key = '', value = '']: string[]): Promise<unknown> {
  if (verb === 'set') await sessions.set(key, value);
  else if (verb === 'delete') await sessions.delete(key);
  else if (verb === 'fetch') return (await sessions.fetch(key))?.value;
  else if (verb === 'leave') await leaveDomain(system);
  return undefined;
}

createInterface({ input: process.stdin }).on('line', (line) => {
  call(line.split(' ')).then((value) => tell('result', { value: value ?? null }), tellError('result'));
});
