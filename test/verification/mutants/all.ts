/** Joins the lists of mutants. */
import { type Mutant, mutants as ofCore } from './list.js';
import { backupMutants } from './backups.js';
import { storedBackupMutants } from './stored-backups.js';
import { copyMutants } from './copies.js';
import { packingMutants } from './packing.js';
import { burstMutants } from './bursts.js';
import { durableMutants } from './durable.js';
import { toolMutants } from './toolkit.js';
import { partitionMutants } from './partitions.js';
import { aggregationMutants } from './ack-aggregation.js';
import { historyMutants } from './history.js';
import { audienceMutants } from './audiences.js';
import { chainMutants } from './chains.js';
import { composingMutants } from './composing.js';
import { shardSendMutants } from './shard-sends.js';
import { deployMutants } from './deploying.js';
import { seatMutants } from './seats.js';
import { switchMutants } from './switching.js';
import { checkpointMutants } from './checkpoints.js';
import { growingMutants } from './growing.js';
import { laneMutants } from './lanes.js';
import { leaseMutants } from './leases.js';
import { phaseMutants } from './phases.js';
import { relayingMutants } from './relaying.js';
import { mountMutants } from './mounts.js';
import { tabMutants } from './tabs.js';
import { gatewayMutants } from './gateway.js';
import { queryMutants } from './queries.js';
import { streamMutants } from './streams.js';
import { peersMutants } from './peers.js';
import { objectMutants } from './objects.js';
import { operatingShardMutants } from './operating-shards.js';
import { shardMutants } from './shards.js';
import { batchMutants } from './batches.js';
import { changeMutants } from './changes.js';

/** The mutants of all lists. */
export const mutants: readonly Mutant[] = [
  ...ofCore,
  ...durableMutants,
  ...backupMutants,
  ...copyMutants,
  ...packingMutants,
  ...storedBackupMutants,
  ...partitionMutants,
  ...batchMutants,
  ...burstMutants,
  ...relayingMutants,
  ...aggregationMutants,
  ...historyMutants,
  ...checkpointMutants,
  ...growingMutants,
  ...laneMutants,
  ...leaseMutants,
  ...audienceMutants,
  ...chainMutants,
  ...composingMutants,
  ...shardSendMutants,
  ...deployMutants,
  ...changeMutants,
  ...switchMutants,
  ...seatMutants,
  ...operatingShardMutants,
  ...shardMutants,
  ...objectMutants,
  ...mountMutants,
  ...tabMutants,
  ...gatewayMutants,
  ...queryMutants,
  ...streamMutants,
  ...peersMutants,
  ...toolMutants,
  ...phaseMutants,
];
