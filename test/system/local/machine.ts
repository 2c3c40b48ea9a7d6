/** Runs members and commands as other users and in other namespaces of this machine. */
import { spawnSync } from 'node:child_process';
import test from 'ava';
import { run, type Ended } from '../../harness/commands.js';
import { isActive, type MemberProcess } from '../../harness/member-process.js';
import { cli } from '../../harness/stage.js';
import { secondTier } from '../../harness/tiers.js';

/** What to put before a command to run it as this user. It may still read all files, since the checkout may be private. */
export function asUser(uid: number): string[] {
  const reading = ['--inh-caps=+dac_read_search', '--ambient-caps=+dac_read_search'];
  return ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups', ...reading];
}

export const nobody = asUser(65_534);
export const daemon = asUser(1);

/** What to put before a command to run it in new namespaces, after a line of shell. */
export function inNamespaces(flags: readonly string[], setUp = 'true'): string[] {
  return ['unshare', ...flags, 'sh', '-c', `${setUp} && exec "$@"`, 'sh'];
}

const [command = '', ...args] = [...inNamespaces(['--mount', '--net'], 'ip link set lo up'), ...nobody, 'true'];
const isPossible = spawnSync(command, args).status === 0;
if (!isPossible)
  console.log('other users and namespaces are not tried: they need root on Linux, util-linux and iproute2');

/** Declare tests that need root, in the first and in the second tier. */
export const asRoot = isPossible ? test.serial : test.serial.skip;
export const laterAsRoot = isPossible ? secondTier.serial : test.serial.skip;

/** Runs the command line to its end, behind a prefix. */
export function runBehind(prefix: readonly string[], ...flags: readonly string[]): Promise<Ended> {
  const [program = '', ...rest] = [...prefix, process.execPath, cli, ...flags];
  return run(program, rest);
}

/** Resolves with the members of the view in which a member first has the state. */
export async function firstView(member: MemberProcess): Promise<unknown> {
  await member.event(isActive, 'state');
  return (await member.event(({ event }) => event === 'view', 'view'))['members'];
}

/** The value of a key at a member. */
export async function valueAt(member: MemberProcess, key: string): Promise<unknown> {
  await member.event(isActive, 'state');
  return (await member.run(`get ${key}`))['value'];
}
