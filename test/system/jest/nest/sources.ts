/** What the NestJS project gets besides its template: a service that uses the library, and its tests. */

const service = `
import { createServer } from 'node:http';
import { Injectable, type OnModuleDestroy } from '@nestjs/common';
import { dispatch, start, type Ref } from 'nact';
import { groups, leaveDomain, read, spawnReplicated } from 'nact-groups';
import { RateLimitStore } from 'nact-groups/express-rate-limit';
import { SessionStore } from 'nact-groups/express-session';
import { KeyvStore } from 'nact-groups/keyv';
import { createAdapter } from 'nact-groups/socket.io';
import { jobs, lock, sharedMap } from 'nact-groups/toolkit';
import { Server } from 'socket.io';

export const spawnStock = (system: Ref<never>) =>
  spawnReplicated(system, (sum: number, n: number) => sum + n, 'stock', { initialState: 0 });

@Injectable()
export class ShopService implements OnModuleDestroy {
  private readonly options = { domain: \`nest-\${process.pid}\` };
  private readonly system = start(groups({ domain: \`shop-\${process.pid}\` }));
  private readonly sessions = new SessionStore(this.options);
  private readonly cache = new KeyvStore(this.options);
  private readonly limits = new RateLimitStore(this.options);
  private readonly io = new Server(createServer(), { adapter: createAdapter(this.options) });

  async trade(): Promise<unknown[]> {
    const stock = spawnStock(this.system);
    dispatch(stock, 5);
    // @ts-expect-error the types are there
    if (this.options.domain === '') dispatch(stock, 'five');
    await this.cache.set('tea', 'green');
    this.io.emit('open');
    return [
      await read(stock, (sum) => sum),
      await lock(this.system, 'till').run(() => sharedMap<number>(this.system, 'visits').increment('tea')),
      await jobs(this.system, 'double', (n: number) => 2 * n).add(4).done,
      await this.cache.get('tea'),
      await new Promise((resolve) => this.sessions.length((_, length) => resolve(length))),
    ];
  }

  async onModuleDestroy(): Promise<void> {
    await Promise.all([this.sessions.close(), this.cache.disconnect(), this.limits.shutdown(), this.io.close()]);
    await leaveDomain(this.system);
  }
}
`;

const spec = `
import { Test } from '@nestjs/testing';
import { dispatch } from 'nact';
import { read } from 'nact-groups';
import { testDomain } from 'nact-groups/testkit';
import { ShopService, spawnStock } from './shop.service.js';

it('trades', async () => {
  const module = await Test.createTestingModule({ providers: [ShopService] }).compile();
  expect(await module.get(ShopService).trade()).toEqual([5, 1, 8, 'green', 0]);
  await module.close();
}, 60_000);

it('keeps the stock after a crash', async () => {
  const domain = await testDomain({ spawn: spawnStock });
  dispatch(domain.node('b').actors, 5);
  await domain.expectConverged();
  domain.crash('b');
  expect(await domain.until(read(domain.node('c').actors, (sum) => sum))).toBe(5);
  domain.stop();
}, 60_000);
`;

const main = `
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ShopService } from './shop.service.js';

@Module({ providers: [ShopService] })
class ShopModule {}

void NestFactory.createApplicationContext(ShopModule).then(async (app) => {
  console.log(JSON.stringify(await app.get(ShopService).trade()));
  await app.close();
});
`;

/** The files of the folder `src`. */
export const sources: Readonly<Record<string, string>> = {
  'shop.service.ts': service,
  'shop.service.spec.ts': spec,
  'main.ts': main,
};

/** What the built program prints. */
export const traded = '[5,1,8,"green",0]';
