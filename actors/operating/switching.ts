/** Shows and orders the domain's switch to release 0.5.0, for a program or an operator. */
import type { Config } from '../../lib/membership/configuration.js';
import { obstaclesIn } from '../../lib/membership/switching.js';
import { predatesSwitch } from '../../lib/wire/capabilities.js';
import { sleep } from '../common/sleep.js';
import type { Host } from '../host/host.js';
import { InvalidOption, NotInDomain } from '../types/errors.js';
import type { AdminActions } from './requests.js';

const pollMillis = 20;

/** What this node knows of the switch. */
export function describeSwitch({ switching, incarnation }: Host): AdminActions['release.show']['answer'] {
  const { isDone } = switching;
  const isNeeded = switching.isNeeded || switching.isRequired;
  const membership = incarnation.core?.membership;
  if (isDone || !membership?.config) return { hasSwitched: isDone, isNeeded, waiting: [] };
  const lack = incarnation.core?.quorate ? [] : [`${incarnation.id} hears no quorum`];
  return { hasSwitched: false, isNeeded, waiting: [...obstaclesIn(membership, membership.config), ...lack] };
}

/** See `switchRelease`. */
export async function orderSwitch(host: Host): Promise<void> {
  const { switching } = host;
  switching.orders += 1;
  try {
    while (!switching.isDone) {
      if (host.phase !== 'opening' && host.phase !== 'running')
        throw new NotInDomain('the node has left its domain before the switch; order it at another node');
      refuseFormerNodes(host.domain.value);
      await sleep(host.runtime, pollMillis);
    }
  } finally {
    switching.orders -= 1;
  }
}

/** Throws {@link InvalidOption} if a node's release rules the switch out. */
export function refuseFormerNodes(config: Config | undefined): void {
  const former = config?.nodes.find(predatesSwitch);
  if (former) throw new InvalidOption(`the domain cannot switch: ${former.id} runs release 0.4.0; upgrade or stop it`);
}
