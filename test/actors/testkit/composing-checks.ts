/** Runs `expectDeterministic` on the functions of composing-functions.ts. */
import test from 'ava';
import { expectDeterministic, NotDeterministic, type DeterminismCheck } from 'nact-groups/testkit';

/** Checks the function with this name. */
export function check(name: string, more: Partial<DeterminismCheck<number>> = {}): Promise<void> {
  const module = new URL('./composing-functions.js', import.meta.url);
  return expectDeterministic({ module, name, initialState: 0, messages: [1, 2, 3, 4], ...more });
}

/** A pattern for the place of a call. */
export const line = String.raw`.*composing-functions\.ts:\d+:\d+`;

/** Adds a test that the function is refused at its second message, for a reason that matches the pattern. */
export function testRefusal(name: string, because: string): void {
  test.serial(`'${name}' is refused`, async (t) => {
    const error = await t.throwsAsync(check(name), { instanceOf: NotDeterministic, message: new RegExp(because) });
    t.is(error.at, 1);
  });
}
