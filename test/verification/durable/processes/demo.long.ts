/** The directory of `nact-groups demo`. */
import { mkdirSync, readdirSync } from 'node:fs';
import path from 'node:path';
import test from 'ava';
import { startEventProcess, type EventProcess } from '../../../harness/event-process.js';
import { cli, stageOf } from '../../../harness/stage.js';

const demo = [cli, 'demo', '--nodes', '3', '--json'];
const said = (run: EventProcess, kind: string) => run.event(({ event }) => event === kind, kind);

test.serial('the demo finds the board of its last run, and begins a new one', async (t) => {
  const stage = stageOf(t);
  const args = [...demo, '--directory', path.join(stage.folder, 'data'), '--events'];
  const first = startEventProcess(stage, 'demo', process.execPath, [...args, '300']);
  t.is(await first.exited, 0);
  const { digest } = await said(first, 'recovered');
  const second = startEventProcess(stage, 'demo', process.execPath, [...args, '200']);
  t.is(await second.exited, 0);
  t.like(await said(second, 'found'), { applied: 300, digest });
  t.like(await said(second, 'back'), { applied: 200 });
});

test.serial('the demo removes its temporary directory when it is interrupted', async (t) => {
  const stage = stageOf(t);
  const temporary = path.join(stage.folder, 'temporary');
  mkdirSync(temporary);
  const run = startEventProcess(stage, 'demo', 'env', [`TMPDIR=${temporary}`, process.execPath, ...demo]);
  await said(run, 'view');
  // the pid files of all nodes of a user share one folder, which stays
  const left = () => readdirSync(temporary).filter((name) => !name.startsWith('nact-groups-nodes-'));
  t.is(left().length, 1);
  run.child.kill('SIGINT');
  t.is(await run.exited, 'SIGINT');
  t.deepEqual(left(), []);
});
