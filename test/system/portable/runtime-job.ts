/** The job's module of runtime-node.ts. It returns its data, and names the runtime that it runs in. */
// eslint-disable-next-line import/no-default-export -- a pool runs the default export
export default (data: unknown): unknown => [['bun', 'deno'].find((name) => name in process.versions) ?? 'node', data];
