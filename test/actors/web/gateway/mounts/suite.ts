/** Declares the same tests for any mount. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import test from 'ava';
import { openStage, type Stage } from '../../../../harness/stage.js';
import { eventually } from '../../../../harness/waiting.js';
import { type Check, checks } from './checks.js';
import { clientChecks } from './client-checks.js';
import type { Mount } from './servers.js';
import { Visitor } from './visitor.js';

interface Running {
  readonly stage: Stage;
  readonly child: ChildProcess;
  readonly url: string;
}

async function run(mount: Mount): Promise<Running> {
  const stage = openStage('mount');
  const child = await mount.start(stage);
  const origin = () => /http:\/\/127.0.0.1:\d+/.exec(stage.logOf(child))?.[0];
  await eventually(
    () => origin() !== undefined,
    () => `a URL in: ${stage.logOf(child)}`,
  );
  return { stage, child, url: `${origin()!}${mount.basePath ?? ''}/api` };
}

async function stop({ stage, child }: Running): Promise<void> {
  // `next dev` ends its own children only if it is asked
  if (child.kill('SIGTERM')) await once(child, 'exit');
  stage.clear(false);
}

/** A gateway that starts slowly renews the streams that it has begun meanwhile. Clients reconnect then, but the checks do not. */
async function untilStarted(visitor: Visitor): Promise<void> {
  await eventually(async () => {
    const stream = await visitor.read('watch?watch=rooms/first');
    await eventually(() => stream.values.length > 0 || stream.response.destroyed, 'a value or the end');
    visitor.leave();
    return stream.values.length > 0;
  }, 'a stream that stays');
}

/** One process serves all tests of a mount, and must log no complaint. */
export function testMount(
  name: string,
  mount: Mount,
  chosen: Record<string, Check> = { ...checks, ...clientChecks },
): void {
  let running: Promise<Running> | undefined;
  const declare = mount.isMissing ? test.serial.skip : test.serial;
  for (const [index, [title, check]] of Object.entries(chosen).entries())
    declare(`${name}${mount.isMissing ? ' (it cannot run here)' : ''}: ${title}`, async (t) => {
      running ??= run(mount);
      const { stage, child, url } = await running;
      const logged = index === 0 ? 0 : stage.logOf(child).length;
      const visitor = new Visitor(t, url, mount.isHttp2 ?? false, `ann${index}`);
      if (index === 0 && !(title in clientChecks)) await untilStarted(visitor.as('early'));
      await check(t, visitor);
      t.notRegex(stage.logOf(child).slice(logged), /error|warning|deprecat|timed out/i);
    });
  test.after.always(`end ${name}`, () => running?.then(stop));
}
