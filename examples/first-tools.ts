/** A shared map and a leader. Start it in several terminals, and kill any of them. */
import { start } from 'nact';
import { groups } from 'nact-groups';
import { sharedMap, whileLeader } from 'nact-groups/toolkit';

const system = start(groups({ domain: 'hello' })); // finds the other processes

const counts = sharedMap<number>(system, 'counts');
await counts.increment('starts'); // in every process, in one order
console.log('start', counts.get('starts')); // from this process's own memory

whileLeader(system, 'reports', () => console.log('I lead')); // in one process; if it dies, in the next
