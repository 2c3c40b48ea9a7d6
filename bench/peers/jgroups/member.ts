/** JGroups in one process of several. The program in `Rates.java` does the measured work. */
import { isJGroups } from '../catalogue.js';
import { relay, serveProgram } from '../program.js';
import { startBound } from '../server.js';
import { javaCommand } from './java.js';

serveProgram((assignment) => {
  const { contender, index, point } = assignment;
  if (contender.kind !== 'peer' || !isJGroups(contender.peer)) throw new Error('the contender is not JGroups');
  const command = javaCommand(contender.peer, 'Rates', assignment, index, point.members, point.bytes);
  relay(startBound(command, 'pipe'), assignment, { description: 'JGroups, UDP multicast' });
});
