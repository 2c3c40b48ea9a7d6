/** Lets `for await` read what a call streams. */

/** Makes a call, which gets a function for its progress. Each loop over the result reads all from the start. */
export function withProgress(call: (push: (item: unknown) => void) => Promise<unknown>): Promise<unknown> {
  const items: unknown[] = [];
  const readers: (() => void)[] = [];
  const wake = (): void => readers.splice(0).forEach((resolve) => resolve());
  let isOver = false;
  const result = call((item) => {
    items.push(item);
    wake();
  });
  const end = (): void => {
    isOver = true;
    wake();
  };
  async function* read(): AsyncGenerator {
    // only now, so that the failure of a call that nobody awaits is still reported
    result.then(end, end);
    for (let index = 0; index < items.length || !isOver;) {
      if (index < items.length) yield items[index++];
      else await new Promise<void>((resolve) => readers.push(resolve));
    }
    await result;
  }
  return Object.assign(result, { [Symbol.asyncIterator]: read });
}
