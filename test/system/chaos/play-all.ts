/** Plays scenarios as tests, each in its short form. A file has a part of them, so that several are played side by side. */
import test from 'ava';
import { stageOf } from '../../harness/stage.js';
import { whyNoHosts } from './hosts.js';
import { inMB, inWords, play, short, type Series } from './play.js';
import type { Scenario } from './scenario.js';

/**
 * Makes tests of all these scenarios. Those in one list of `shared` are played on the same members, in that order, which
 * saves starting them. A stall makes the detector more patient, so a scenario that tries its timeout needs fresh members.
 */
export function playAll(scenarios: readonly Scenario[], shared: readonly (readonly string[])[] = []): void {
  const whyHosts = scenarios.some(({ onHosts }) => onHosts) ? whyNoHosts() : null;
  const playable = scenarios.filter(({ name, did, onHosts, whyNot }) => {
    const why = (onHosts ? whyHosts : null) ?? whyNot?.() ?? null;
    if (why === null) return true;
    console.log(`${name} is not played: ${why}`);
    test.serial.skip(`${name}: ${did}`, () => undefined);
    return false;
  });
  const alone = playable.filter(({ name }) => !shared.flat().includes(name)).map(({ name }) => [name]);
  for (const names of [...shared, ...alone]) {
    const [first, ...rest] = names.flatMap((name) => playable.filter((each) => each.name === name));
    if (first !== undefined) testSeries([first, ...rest]);
  }
}

function needsOf({ members, onHosts, over = 'udp', servers, moreHosts, seeds, flags, prefix }: Scenario): object {
  return { members, onHosts, over, servers, moreHosts, seeds, flags, prefix };
}

function testSeries(series: Series): void {
  const names = series.map(({ name }) => name).join(', then ');
  test.serial(series.length === 1 ? `${names}: ${series[0].did}` : names, async (t) => {
    for (const each of series) t.deepEqual(needsOf(each), needsOf(series[0]));
    for (const { scenario, violations, silence, view, memory } of await play(stageOf(t), series, short)) {
      t.deepEqual(violations, [], `${scenario.name}: ${scenario.did}`);
      t.log(
        `${scenario.name}: silence ${inWords(silence)} ms${view ? `, new view ${inWords(view)} ms` : ''}, ${inMB(memory)}`,
      );
    }
  });
}
