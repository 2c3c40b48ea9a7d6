/** Jest gives each test file a copy of `process`, and a new copy of the library. jest.test.ts starts this. */
const { defineObject } = require('nact-groups/objects');
const { testObject } = require('nact-groups/testkit');

const product = defineObject({
  state: () => 10,
  methods: { take: (ctx) => --ctx.state, refuse: () => Promise.reject(new RangeError('refused')) },
});
const buy = async (ref) => {
  await ref.take();
  await ref.refuse();
};
const order = defineObject({
  state: () => 0,
  atomic: ['direct', 'helper', 'harmless'],
  methods: {
    async direct(ctx) {
      await ctx.objects(product).of('tea').take();
      ctx.objects(product).of('bank').refuse();
    },
    helper: (ctx) => void buy(ctx.objects(product).of('tea')),
    harmless: (ctx) => void ctx.objects(product).of('tea').take(),
  },
});

test.each(['direct', 'helper'])('an error without an await fails the transaction: %s', async (method) => {
  const one = testObject(order);
  await expect(one.ref[method]()).rejects.toThrow('refused');
  expect(one.other(product, 'tea').state).toBe(10);
});

test('a call without an await belongs to the transaction', async () => {
  const one = testObject(order);
  await one.ref.harmless();
  expect(one.other(product, 'tea').state).toBe(9);
});
