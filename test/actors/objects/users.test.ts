/** A method gets plain data for a user of any make. */
import { EventEmitter } from 'node:events';
import test from 'ava';
import { callAs, defineObject, type User } from '../../../actors/objects/index.js';
import { testObject } from '../../../actors/testkit/index.js';
import { fail, script, started, upTo } from './scripted.js';

class Entity {
  readonly #id: string;

  constructor(id: string, fields: object = {}) {
    this.#id = id;
    Object.assign(this, fields);
  }

  get id(): string {
    return this.#id;
  }

  save(): void {}
}

class Account extends Entity {
  get isAdmin(): boolean {
    return this.id === 'ann';
  }

  get unloaded(): never {
    return fail();
  }

  get lazy(): Promise<never> {
    return Promise.reject(new Error('no connection'));
  }
}

const id = 'ann';
const data = {
  since: new Date(5),
  roles: new Set(['a']),
  quota: new Map([['a', 1n]]),
  key: Buffer.of(1),
  no: undefined,
};
const role = new Entity('editor');
const member = new Entity(id);
Object.assign(member, { team: new Entity('team', { owner: member, members: [member, new Entity('bob')] }) });

const cases: Record<string, readonly [given: object, got: object]> = {
  'plain data': [
    { id, ...data },
    { id, ...data },
  ],
  getters: [new Account(id, data), { id, isAdmin: true, ...data }],
  'functions and connections': [{ id, can: () => true, db: new EventEmitter(), [Symbol('tag')]: 1 }, { id }],
  'inherited fields': [Object.create({ id, name: 'Ann' }) as object, { id, name: 'Ann' }],
  toJSON: [new Entity(id, { hash: 'secret', toJSON: () => ({ id: 7, name: 'Ann' }) }), { id, name: 'Ann' }],
  'toJSON of a field': [
    { id, site: new URL('a:b') },
    { id, site: 'a:b' },
  ],
  'toJSON that gives a text': [new Entity(id, { name: 'Ann', toJSON: () => id }), { id, name: 'Ann' }],
  'an object in two places': [
    { id, role, roles: new Map([[1, role]]) },
    { id, role: { id: 'editor' }, roles: new Map([[1, { id: 'editor' }]]) },
  ],
  cycles: [member, { id, team: { id: 'team', members: [{ id: 'bob' }] } }],
};
const who = script((ctx) => ctx.user);

test('a call, a call with a key, an inner call and testObject give the same user', async (t) => {
  const { domain, lists, act } = await started(t);
  const unit = testObject(defineObject({ state: () => 0, methods: { who: (ctx) => ctx.user } }));
  for (const [name, [given, got]] of Object.entries(cases)) {
    const user = given as User;
    const calls = [
      callAs(lists.of('k'), { user }).act(who),
      callAs(lists.of('k'), { user, idempotencyKey: name }).act(who),
      act('outer', (_, here) => callAs(here.lists.of('k'), { user }).act(who)),
      callAs(unit.ref, { user }).who(),
    ];
    t.deepEqual(await domain.until(Promise.all(calls)), [got, got, got, got], name);
  }
});

test('relations without end are cut, and the near fields stay whole', async (t) => {
  const { domain, lists } = await started(t);
  class Friend extends Entity {
    get friends(): Friend[] {
      return upTo(50).map((n) => new Friend(`${n}`));
    }

    get name(): string {
      return `user ${this.id}`;
    }
  }
  const got = await domain.until(callAs(lists.of('k'), { user: new Friend(id) }).act(who));
  t.deepEqual(got, { id, name: 'user ann', friends: upTo(50).map((n) => ({ id: `${n}`, name: `user ${n}` })) });
});
