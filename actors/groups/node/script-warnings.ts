/**
 * Warnings for a *script*, a client with `script: true`: that it finds no server, or that the servers' quorum depends
 * on it.
 */
import type { NodeId } from '../../../lib/ids.js';
import type { Config } from '../../../lib/membership/configuration.js';
import { confirmsDeaths, isQuorum, votersOf } from '../../../lib/membership/quorum.js';
import type { Host } from '../host/host.js';

/** The interval of the check, in milliseconds. A script warns of what it has found twice in a row. */
const lookMillis = 2500;

/** Logs each trouble of a script once, and again if it returns. */
export function watchScript(host: Host): void {
  let before: string | undefined;
  let told: string | undefined;
  const look = (): void => {
    if (host.life.phase !== 'running') return;
    const trouble = troubleOf(host);
    if (trouble === before && trouble !== told) {
      if (trouble !== undefined) host.log.warn(trouble);
      told = trouble;
    }
    before = trouble;
    host.runtime.after(lookMillis, look, 'background');
  };
  host.runtime.after(lookMillis, look, 'background');
}

function troubleOf({ incarnation, options }: Host): string | undefined {
  const { core } = incarnation;
  const config = core?.domain;
  const servers = config?.nodes.flatMap((node) => (node.isScript ? [] : node.id)) ?? [];
  if (!config || servers.every((id) => core.membership.suspects.has(id))) {
    return (
      `this script finds no server of domain '${options.domain}', and waits for one. Start a server, or give the ` +
      "script the servers' domain, transport and key"
    );
  }
  if (!dependOnScripts(config, servers)) return undefined;
  return (
    'without the option voters a script counts for the quorum, and the servers now depend on one. End it with ' +
    'leaveDomain, or they wait for it. To avoid this, give all nodes voters'
  );
}

/** True if these servers could not go on after a crash of the scripts. */
function dependOnScripts(config: Config, servers: readonly NodeId[]): boolean {
  return votersOf(config) === 0 && !confirmsDeaths(config) && !isQuorum(config, (id) => servers.includes(id));
}
