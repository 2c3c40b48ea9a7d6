/** What `npm run hunt` runs: a search with fresh seeds for some minutes. It also replays and closes the open failures. */
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { failuresFile, git, readFailures, readTree, writeFailures } from './failures.mjs';
import { methods } from './methods.mjs';
import { inMinutes, isInterrupted, jobOf, report, run, runMain } from './runner.mjs';
import { search } from './search.mjs';

const hunted = Object.keys(methods).filter((name) => methods[name].variants);
const usage = `npm run hunt -- [options] [METHOD...]
  METHOD                  some of ${hunted.join(', ')}; default all
  --minutes M             begins no seed after so many minutes, default 30
  --cores N               seeds that play side by side, default ${availableParallelism()}
  --replay                plays the open failures of ${failuresFile} again, and closes none
  --close ID --test FILE  closes a failure whose replay passes; FILE has the new test of its situation
  --help`;

async function hunt(names, { minutes = '30', cores = availableParallelism() }) {
  const unknown = names.find((name) => !hunted.includes(name));
  if (unknown !== undefined) throw new Error(`${unknown} is no method of the hunt\n${usage}`);
  if (!(Number(minutes) > 0)) throw new Error(`--minutes: ${minutes} is not a number above 0`);
  if (!/^[1-9]\d*$/.test(cores)) throw new Error(`--cores: ${cores} is not a positive whole number`);
  const terms = { until: inMinutes(Number(minutes)), cores: Number(cores), tree: readTree() };
  const tallies = await search(names.length > 0 ? names : hunted, terms);
  const passed = tallies.reduce((sum, tally) => sum + tally.passed, 0);
  const failed = tallies.filter(({ hasFailed }) => hasFailed).length;
  console.log(`\nopen failures: ${readFailures().length}\n${passed} passed, ${failed} failed`);
  return failed === 0;
}

async function passes({ replay }) {
  const [, name, options] = /^npm run verify -- (\S+)(.*)/.exec(replay);
  const result = await run(jobOf(name, options));
  report(result);
  return result.verdict === 'passed';
}

async function replayAll(failures) {
  let passed = 0;
  for (const failure of failures) {
    if (isInterrupted || !(await passes(failure))) continue;
    passed += 1;
    console.log('    Any change of the code may lead a seed past its fault. Write a test of the situation, then run');
    console.log(`    npm run hunt -- --close ${failure.id} --test FILE`);
  }
  console.log(`open failures: ${failures.length}, of which ${passed} pass now`);
  return passed === failures.length;
}

async function close(failures, { close: id, test = '' }) {
  const failure = failures.find((each) => each.id === id);
  if (!failure) throw new Error(`--close: ${id} is no open failure; ${failuresFile} has the ids`);
  const content = test.startsWith('test/') && test !== failuresFile && git('hash-object', '--', test);
  if (!content)
    throw new Error(`--test: '${test}' is no file in test/; name the one that tests the situation of ${id}`);
  if (content === git('rev-parse', '--verify', `${failure.commit}:${test}`))
    throw new Error(`--test: ${test} is as it was when ${id} was found; add a test that fails without the mend`);
  const isMended = await passes(failure);
  if (isMended) writeFailures(readFailures().filter((each) => each.id !== id));
  console.log(isMended ? `${id} is closed: commit ${failuresFile} with ${test}` : `${id} stays open`);
  return isMended;
}

await runMain(() => {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }];
  const options = { minutes: text, cores: text, replay: flag, close: text, test: text, help: flag };
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  if (values.help) {
    console.log(usage);
    return true;
  }
  const failures = readFailures();
  if (values.close !== undefined) return close(failures, values);
  if (values.test !== undefined) throw new Error('--test goes with --close ID');
  return values.replay ? replayAll(failures) : hunt(positionals, values);
});
