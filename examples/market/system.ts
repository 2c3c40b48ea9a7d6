/** This process as a node of the market's domain. */
import path from 'node:path';
import { start } from 'nact';
import { groups } from 'nact-groups';

const { DOMAIN = 'market', DIRECTORY = 'market-data' } = process.env;

/** The parent of all objects. The three processes share the directory. */
export const system = start(
  groups({ domain: DOMAIN, directory: path.resolve(DIRECTORY), detector: { timeout: 5000 } }),
);

/** The options of objects that outlive all processes. */
export const stored = { durable: true };
