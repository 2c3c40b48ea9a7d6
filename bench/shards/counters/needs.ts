/** What the optional peers need. */
import { findClient } from '../../peers/catalogue.js';
import { missingForRedis } from '../../tools/redis.js';
import { restateBinary } from './restate.js';
import type { Setup } from './rows.js';

/** For each package, a file that shows that it is installed. */
const packages = {
  restate: { '@restatedev/restate-server@1': restateBinary, '@restatedev/restate-sdk@1': '@restatedev/restate-sdk' },
  workerd: { 'workerd@1': 'workerd' },
};

/** What the user must do before a system can be measured; empty if nothing. */
export function needsOf({ system }: Setup, modules: string, command = 'shards'): string[] {
  if (system === 'redis') return missingForRedis(modules, { ioredis: 6 });
  if (system !== 'restate' && system !== 'workerd') return [];
  const absent = Object.entries(packages[system]).flatMap(([name, file]) => (findClient(modules, file) ? [] : [name]));
  const isPrivate = process.env['NACT_GROUPS_PRIVATE_NETWORK'] !== undefined;
  return [
    // a dependency of Restate's package has a script that reports each installation
    ...(absent.length > 0 ? [`npm install --ignore-scripts --prefix ${modules} ${absent.join(' ')}`] : []),
    ...(isPrivate ? [] : [`a network of its own: .ci/private-network npm run bench -- ${command}, in a clone`]),
  ];
}
