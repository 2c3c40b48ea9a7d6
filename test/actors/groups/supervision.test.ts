/** nact's supervision, item by item, and what each decision means for a group. */
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { dispatch, query, spawn, type Ref } from 'nact';
import {
  ask,
  AskFailed,
  explain,
  flush,
  leave,
  memoryHub,
  multicast,
  MulticastFailed,
  NotAMember,
  read,
  spawnMember,
  spawnReplicated,
  status,
  views,
  type Codec,
  type Context,
  type GroupRef,
  type MemoryHub,
  type ReplicatedProps,
} from '../../../actors/index.js';
import { append, first, rememberingLogger, system, viewOf } from '../../harness/systems.js';
import { eventually } from '../../harness/waiting.js';

type Numbers = readonly number[];

/** Throws on 13. */
const fussy = (state: Numbers, message: number): Numbers => {
  if (message === 13) throw new Error('thirteen');
  return [...state, message];
};

function member(
  t: ExecutionContext,
  hub: MemoryHub,
  name: string,
  props: ReplicatedProps<Numbers, number> = {},
  f = fussy,
): GroupRef<number, Numbers> {
  return spawnReplicated(system(t, hub, name), f, 'g', { initialState: [], ...props });
}

test.serial('resume: onCrash sees the one message that threw, and the actor goes on with the next', async (t) => {
  const crashes: unknown[] = [];
  const ref = member(t, memoryHub(), 'a', {
    onCrash: (message, error, ctx) => {
      crashes.push([message, (error as Error).message, ctx.mailbox.length]);
      return ctx.resume;
    },
  });
  for (const message of [1, 13, 2, 3]) dispatch(ref, message);
  t.deepEqual(await read(ref, (state) => state), [1, 2, 3]);
  t.is(crashes.length, 1);
  t.deepEqual((crashes[0] as unknown[]).slice(0, 2), [13, 'thirteen']);
});

test.serial('a message counts as delivered even if the function threw or no codec could read it', async (t) => {
  const codec: Codec = {
    name: 'one digit',
    encode: (message) => Uint8Array.of(message as number),
    decode: (bytes) => {
      if (bytes[0] === 99) throw new Error('no message');
      return bytes[0];
    },
  };
  const ref = member(t, memoryHub(), 'a', { codec, onCrash: (_message, _error, ctx) => ctx.resume });
  const receipts = [1, 13, 99, 2].map((message) => multicast(ref, message));
  t.deepEqual(await Promise.all(receipts.map(({ delivered }) => delivered)), [1, 2, 3, 4]);
  t.deepEqual(await read(ref, (state) => state), [1, 2]);
});

test.serial("a supervisor's mailbox holds the waiting messages", async (t) => {
  const mailboxes: (readonly unknown[])[] = [];
  const hub = memoryHub();
  let open = false;
  const ref = member(t, hub, 'a', {
    onView: async () => {
      while (!open) await new Promise((resolve) => setTimeout(resolve, 5));
    },
    onCrash: (_message, _error, ctx) => {
      mailboxes.push(ctx.mailbox);
      return ctx.resume;
    },
  });
  for (const message of [13, 1, 2]) dispatch(ref, message);
  // behind the view that is held up
  await multicast(ref, 3).accepted;
  open = true;
  t.deepEqual(await read(ref, (state) => state), [1, 2, 3]);
  t.deepEqual(mailboxes, [[1, 2, 3]]);
});

test.serial('stop: the replica leaves its group, and the others go on', async (t) => {
  const hub = memoryHub();
  let stopped: unknown;
  const a = member(t, hub, 'a', { onCrash: (_message, _error, ctx) => ctx.resume });
  const b = member(t, hub, 'b', {
    onCrash: (_message, _error, ctx) => ctx.stop,
    afterStop: (state) => {
      stopped = state;
    },
  });
  await viewOf(a, 2);
  await multicast(a, 1).stable;
  await multicast(a, 13).stable;
  const after = await first(views(a), (view) => view.left.length > 0);
  t.is(after.cause, 'left: b');
  await multicast(a, 2).stable;
  t.deepEqual(await read(a, (state) => state), [1, 2]);
  await eventually(() => stopped !== undefined, 'afterStop');
  t.deepEqual(stopped, [1]);
  await t.throwsAsync(read(b, (state) => state));
});

test.serial(
  'a member that is stopped before it has joined fails its waiting messages, and the next one goes on',
  async (t) => {
    const at = system(t, memoryHub(), 'a');
    const one = spawnReplicated(at, append, 'g', { initialState: [] });
    await multicast(one, 1).stable;
    void leave(one);
    const two = spawnReplicated(at, append, 'g', { initialState: [] });
    const [lost, asked, flushed] = [multicast(two, 2), ask(two, 3, { replies: 'one', timeout: 60_000 }), flush(two)];
    void leave(two);
    const three = spawnReplicated(at, append, 'g', { initialState: [] });
    const sent = multicast(three, 4);
    await Promise.all([
      t.throwsAsync(lost.stable, { instanceOf: MulticastFailed, message: /stopped before it joined; no member has/ }),
      t.throwsAsync(asked, { message: /stopped before it joined/ }),
      t.throwsAsync(flushed, { instanceOf: NotAMember }),
      sent.stable,
      flush(three),
    ]);
    t.deepEqual(await read(three, (state) => state), [4]);
    t.is(explain(three).queued, 0);
  },
);

test.serial('a linearizable read that waits through a reset reads the new state', async (t) => {
  const hub = memoryHub();
  const a = member(t, hub, 'a', {}, append);
  let open = (): void => undefined;
  const gate = new Promise<void>((resolve) => (open = resolve));
  const b = spawnReplicated(
    system(t, hub, 'b'),
    async (state: Numbers, message: number): Promise<Numbers> => {
      if (message === 13) {
        await gate;
        throw new Error('once');
      }
      return [...state, message];
    },
    'g',
    { initialState: [], onCrash: (_message, _error, ctx) => ctx.reset },
  );
  await viewOf(a, 2);
  dispatch(b, 13);
  await eventually(async () => (await read(a, (state) => state.length)) === 1, 'a has it');
  const reading = read(b, (state) => state, { linearizable: true });
  await multicast(a, 14).delivered;
  open();
  t.deepEqual(await reading, [13, 14]);
});

test.serial('an escalated error that stops a member is the reason in its status', async (t) => {
  const ref = member(t, memoryHub(), 'a', { onCrash: (_message, _error, ctx) => ctx.escalate });
  dispatch(ref, 13);
  await first(status(ref), (value) => value === 'left');
  t.is(explain(ref).why, 'its function threw: Error: thirteen');
});

test.serial('a member cannot go on without its initial state, whatever its supervisor decides', async (t) => {
  const ref = member(t, memoryHub(), 'a', {
    initialStateFunc: () => {
      throw new Error('no database');
    },
    onCrash: (_message, _error, ctx) => ctx.resume,
  });
  await first(status(ref), (value) => value === 'left');
  t.is(explain(ref).why, 'it has no state: Error: no database');
});

test.serial(
  'without onCrash, replicas leave out a message that makes the function throw, and keep the state',
  async (t) => {
    const hub = memoryHub();
    const { logger, lines } = rememberingLogger();
    const later = async (state: Numbers, message: number) => {
      await Promise.resolve();
      return fussy(state, message);
    };
    for (const [group, f] of Object.entries({ fussy, later })) {
      const [a, b] = ['a', 'b'].map((name) =>
        spawnReplicated(system(t, hub, `${name}-${group}`, { logger, domain: group }), f, group, {
          initialState: [],
        }),
      ) as [GroupRef<number, Numbers>, GroupRef<number, Numbers>];
      await viewOf(a, 2);
      dispatch(a, 1);
      const asked = ask(a, 13, { replies: 'all', timeout: 60_000 });
      await t.throwsAsync(asked, { instanceOf: AskFailed, message: /its function threw: thirteen/ });
      // nact's timer keeps the process alive for this long
      const queried = query(b as Ref<number>, () => 13, 10_000);
      await t.throwsAsync(queried, { instanceOf: AskFailed, message: /its function threw: thirteen/ });
      await multicast(b, 2).stable;
      const c = spawnReplicated(system(t, hub, `c-${group}`, { logger, domain: group }), f, group, {
        initialState: [],
      });
      for (const each of [a, b, c]) t.deepEqual(await read(each, (state) => state, { linearizable: true }), [1, 2]);
      await eventually(
        () => lines.some((line) => line.startsWith(`error a message to '${group}' is left out, and its state kept`)),
        'the line in the log',
      );
    }
  },
);

test.serial('without onCrash, a replica that alone throws fetches the state of the others', async (t) => {
  const hub = memoryHub();
  const refs = ['a', 'b', 'c'].map((name) =>
    member(t, hub, name, {}, (state, message) => {
      if (name === 'c' && message === 13) throw new Error('a file that only c lacks');
      return append(state, message);
    }),
  );
  const c = refs[2] as GroupRef<number, Numbers>;
  await viewOf(c, 3);
  const fetched = first(status(c), (now) => now === 'joining');
  for (const message of [1, 13]) dispatch(c, message);
  await fetched;
  await viewOf(c, 3);
  for (const ref of refs) t.deepEqual(await read(ref, (state) => state), [1, 13]);
});

test.serial('an onView that always throws stops nobody, and hides no view', async (t) => {
  const hub = memoryHub();
  const onView = () => {
    throw new Error('at each view');
  };
  const refs = ['a', 'b', 'c'].map((name) => member(t, hub, name, { onView }, append));
  for (const ref of refs) await viewOf(ref, 3);
  await multicast(refs[0] as GroupRef<number>, 1).stable;
  for (const ref of refs) t.deepEqual(await read(ref, (state) => state, { linearizable: true }), [1]);
});

test.serial('the log shows what was thrown, also if it is no Error', async (t) => {
  const { logger, lines } = rememberingLogger();
  const node = system(t, memoryHub(), 'a', { logger });
  const f = (_state: null, message: object): null => {
    // as programs without types do
    // eslint-disable-next-line @typescript-eslint/only-throw-error
    throw message;
  };
  const onView = () => {
    throw new Error('in onView');
  };
  const ref = spawnReplicated(node, f, 'g', { initialState: null, onView });
  await multicast(ref, { code: 7 }).delivered;
  const has = (line: string) => eventually(() => lines.includes(line), line);
  await has("error 'g' goes on with the state that it has, as its onView threw: Error: in onView");
  await has("error a message to 'g' is left out, and its state kept, as its function threw: ‹hidden›");
  await has("debug a message to 'g' is left out, and its state kept, as its function threw: ‹{ code: 7 }›");
  t.false(lines.some((line) => line.includes('[object Object]')));
});

test.serial('a replica fetches the state anew if its onView alone throws', async (t) => {
  const hub = memoryHub();
  let isBroken = true;
  const refs = ['a', 'b', 'c'].map((name) =>
    member(
      t,
      hub,
      name,
      {
        onView: (state, { members }) => {
          if (members.length < 3) return undefined;
          if (name === 'b' && isBroken) {
            isBroken = false;
            throw new Error('once');
          }
          return [...state, members.length];
        },
      },
      append,
    ),
  );
  await eventually(async () => {
    const states = await Promise.all(refs.map((ref) => read(ref, String)));
    return !isBroken && new Set(states).size === 1 && states[0] !== '';
  }, 'equal states');
  t.pass();
});

test.serial('a child that escalates to a replicated actor without onCrash stops alone', async (t) => {
  const escalate = (_message: unknown, _error: unknown, ctx: unknown) =>
    (ctx as { readonly escalate: symbol }).escalate;
  const thrower = (_: undefined, text: string): never => {
    throw new Error(text);
  };
  const f = (state: Numbers, message: number, ctx: Context<number, number>) => {
    if (message === 1) dispatch(spawn(ctx.self as Ref<never>, thrower, 'child', { onCrash: escalate as never }), 'x');
    ctx.reply(ctx.children.size);
    return [...state, message];
  };
  const ref = spawnReplicated(system(t, memoryHub(), 'a'), f, 'g', { initialState: [] });
  await ask(ref, 1, { replies: 'one' });
  await eventually(async () => (await ask(ref, 2, { replies: 'one' }))[0]?.value === 0, 'the child is gone');
  t.is(await read(ref, ([first]) => first), 1);
});

test.serial("a plain member has nact's default policy, and stops", async (t) => {
  const ref = spawnMember(system(t, memoryHub(), 'a'), fussy, 'g', { initialState: [] });
  dispatch(ref, 13);
  await first(status(ref), (value) => value === 'left');
  t.regex(explain(ref).why, /^its function threw: Error: /);
  await t.throwsAsync(
    read(ref, (state) => state),
    { instanceOf: NotAMember, message: /its function threw: Error: / },
  );
});

test.serial('reset: a replica fetches the state anew from the group, and loses no message', async (t) => {
  const hub = memoryHub();
  let poisoned = false;
  const a = member(t, hub, 'a', {}, append);
  const b = member(t, hub, 'b', { onCrash: (_message, _error, ctx) => ctx.reset }, (state, message) => {
    if (message === 13 && !poisoned) {
      poisoned = true;
      throw new Error('once');
    }
    return [...state, message];
  });
  await viewOf(a, 2);
  for (let i = 0; i < 10; i++) dispatch(a, i);
  dispatch(a, 13);
  await viewOf(a, 1);
  await first(status(b), (value) => value === 'joining');
  // sent while it is out: waits
  dispatch(b, 100);
  await viewOf(a, 2);
  await multicast(a, 200).stable;
  const states = await Promise.all([a, b].map((ref) => read(ref, (state) => state)));
  t.deepEqual(states[1], states[0]);
  t.deepEqual(
    [...(states[0] ?? [])].sort((x, y) => x - y),
    [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 13, 100, 200],
  );
});

test.serial('reset: the last member of a group starts from its initial state', async (t) => {
  const ref = member(t, memoryHub(), 'a', { initialState: [-1], onCrash: (_message, _error, ctx) => ctx.reset });
  for (const message of [1, 13, 2]) dispatch(ref, message);
  t.deepEqual(await read(ref, (state) => state), [-1, 2]);
});

test.serial('reset: a plain member starts from its own initial state', async (t) => {
  const hub = memoryHub();
  const refs = ['a', 'b'].map((name) =>
    spawnMember(system(t, hub, name), fussy, 'g', {
      initialStateFunc: () => [0],
      onCrash: (_message, _error, ctx) => ctx.reset,
    }),
  );
  await viewOf(refs[0] as GroupRef<number>, 2);
  for (const message of [1, 13, 2]) await multicast(refs[0] as GroupRef<number>, message).stable;
  for (const ref of refs) t.deepEqual(await read(ref, (state) => state), [0, 2]);
});

test.serial('escalate: the parent decides', async (t) => {
  for (const decision of ['stop', 'resume', 'resetChild', 'stopChild'] as const) {
    const node = system(t, memoryHub(), 'a');
    let child: GroupRef<number, Numbers> | undefined;
    const seen: unknown[] = [];
    const parent = spawn(
      node,
      (state: number, _message: string, ctx) => {
        child ??= spawnReplicated(ctx.self as Ref<never>, fussy, 'g', {
          initialState: [],
          onCrash: (_m, _error, { escalate }) => escalate,
        });
        return state + 1;
      },
      'parent',
      {
        onCrash: (message: unknown, _error: unknown, ctx: unknown) => {
          seen.push(message);
          return (ctx as Record<string, symbol>)[decision] as unknown as symbol;
        },
      },
    );
    dispatch(parent, 'spawn');
    await eventually(() => child !== undefined, 'the child');
    const ref = child as unknown as GroupRef<number, Numbers>;
    for (const message of [1, 13, 2]) dispatch(ref, message);
    if (decision === 'stop' || decision === 'stopChild') await first(status(ref), (value) => value === 'left');
    else t.deepEqual(await read(ref, (state) => state), decision === 'resume' ? [1, 2] : [2]);
    t.deepEqual(seen, [13], decision);
  }
});

test.serial('stopAll and resetAll reach the siblings', async (t) => {
  const node = system(t, memoryHub(), 'a');
  const one = spawnReplicated(node, fussy, 'one', {
    initialState: [],
    onCrash: (_message, _error, ctx) => ctx.resetAll,
  });
  const two = spawnReplicated(node, append, 'two', { initialState: [7] as Numbers });
  await multicast(two, 1).stable;
  await multicast(one, 13).stable;
  await eventually(async () => (await read(two, (state) => state.length)) === 1, 'the reset of the sibling');
  t.deepEqual(await read(two, (state) => state), [7]);
  const three = spawnReplicated(node, fussy, 'three', {
    initialState: [],
    onCrash: (_message, _error, ctx) => ctx.stopAll,
  });
  dispatch(three, 13);
  await Promise.all([two, three].map((ref) => first(status(ref), (value) => value === 'left')));
});

test.serial('an error in an asynchronous function, onView or onDirect is a crash too', async (t) => {
  const crashes: unknown[] = [];
  const hub = memoryHub();
  let views = 0;
  const ref = spawnReplicated(
    system(t, hub, 'a'),
    async (state: Numbers, message: number, _ctx: Context) => {
      await Promise.resolve();
      return fussy(state, message);
    },
    'g',
    {
      initialState: [],
      onView: () => {
        if (++views === 1) throw new Error('view');
      },
      onDirect: async () => Promise.reject(new Error('direct')),
      onCrash: (message, error, ctx) => {
        crashes.push([message, (error as Error).message]);
        return ctx.resume;
      },
    },
  );
  const view = await first(status(ref), (value) => value === 'active');
  t.is(view, 'active');
  for (const message of [13, 5]) dispatch(ref, message);
  t.deepEqual(await read(ref, (state) => state), [5]);
  await viewOf(spawnReplicated(system(t, hub, 'b'), append, 'g', { initialState: [] }), 2);
  const both = await viewOf(ref, 2);
  dispatch(both.members[0]?.ref as Ref<unknown>, 'x');
  await eventually(() => crashes.length === 3, 'three crashes');
  t.deepEqual(crashes, [
    [undefined, 'view'],
    [13, 'thirteen'],
    ['x', 'direct'],
  ]);
});
