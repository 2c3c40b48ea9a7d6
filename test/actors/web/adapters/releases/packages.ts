/** The packages whose releases `npm run verify -- releases` tries. A new adapter adds a row here. */

/** A package, and the tests of its adapter. */
export interface Tried {
  readonly name: string;
  /** Files of ava in `dist/test`. They import the package by its name, and get the release under test. */
  readonly tests: readonly string[];
  /** Releases to try besides the newest and the one before, as npm's ranges. */
  readonly older?: readonly string[];
  /** The release before is the minor version before, since the last major version is long gone. */
  readonly isByMinor?: boolean;
  /** What a release needs beside it, as arguments of `npm install`. All else comes from this project. */
  readonly beside?: (major: number) => readonly string[];
}

/** See the top of this file. */
export const packages: readonly Tried[] = [
  {
    name: 'socket.io',
    tests: ['', '-servers', '-recovery', '-processes'].map((part) => `actors/web/adapters/socket-io${part}.test.js`),
    isByMinor: true,
  },
  {
    name: 'express-session',
    tests: ['actors/web/adapters/express-session.test.js', 'actors/web/adapters/processes.long.js'],
  },
  {
    name: '@fastify/session',
    tests: ['actors/web/adapters/fastify-session.test.js'],
    // the last that saves without `compareAndSet`
    older: ['11.1'],
    beside: (major) => (major === 10 ? ['fastify@4', '@fastify/cookie@9'] : []),
  },
  {
    name: 'express-rate-limit',
    tests: ['actors/web/adapters/limiters.test.js', 'actors/web/adapters/processes.long.js'],
  },
  { name: '@fastify/rate-limit', tests: ['actors/web/adapters/limiters.test.js'] },
  { name: 'keyv', tests: ['actors/web/adapters/keyv-versions.test.js'], older: ['4'] },
  { name: 'pm2', tests: ['actors/web/adapters/releases/pm2.js'] },
];
