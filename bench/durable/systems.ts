/** The systems that are compared, and whether this machine can measure them. */
import { spawnSync } from 'node:child_process';
import { findClient, systemPath } from '../peers/catalogue.js';
import { etcd } from './etcd.js';
import { nats } from './nats.js';
import { redis } from './redis.js';

/** The systems with servers. */
export const contenders = { etcd, redis, nats };

/** The names of all systems. */
export const systems = ['nact-groups', 'etcd', 'redis', 'nats'] as const;
export type System = (typeof systems)[number];

/** A system with a number of members. */
export interface Entrant {
  readonly system: System;
  readonly members: number;
  readonly version: string;
  readonly confirms: string;
  /** Why it has no figures, if it has none. */
  absence: string | undefined;
}

/** Looks at what is installed. A version that would confirm writes before they are on disk is not measured. */
export function entrantOf(system: System, members: number, modules: string): Entrant {
  if (system === 'nact-groups') {
    const confirms = `\`durable\`: synced at ${members === 1 ? 'the member' : 'all'}; the writer is a member, not a client`;
    return { system, members, version: '', confirms, absence: undefined };
  }
  const contender = contenders[system];
  const { error, stdout } = spawnSync(contender.command, ['--version'], { env: systemPath, encoding: 'utf8' });
  const [version = '', major, minor] = /(\d+)\.(\d+)\.\d+/.exec(error ? '' : stdout) ?? [];
  const need = contender.needs(members);
  const wants: string[] = [];
  if (error) wants.push(`\`apt-get install --no-install-recommends ${contender.debianPackage}\``);
  else if (need && (Number(major) - need.version[0] || Number(minor) - need.version[1]) < 0)
    wants.push(`version ${need.version.join('.')} or newer in the PATH, for \`${need.feature}\``);
  const clients = Object.entries(contender.clients).filter(([name]) => findClient(modules, name) === undefined);
  if (clients.length > 0)
    wants.push(`\`npm install --prefix ${modules} ${clients.map((one) => one.join('@')).join(' ')}\``);
  const absence = wants.length === 0 ? undefined : `needs ${wants.join(' and ')}`;
  return { system, members, version, confirms: contender.confirms(members), absence };
}
