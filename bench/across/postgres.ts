/** One server's accounts in PostgreSQL. A transfer is an interactive, serializable transaction of four round trips. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Connection, poolOf } from '../app/postgres.js';
import type { PostgresSetup } from '../app/work.js';
import { type Bank, openingBalance } from './work.js';

const update = 'update accounts set balance = balance + $2 where id = $1 returning balance';
/** A serialization failure, and a deadlock. */
const conflicts: readonly unknown[] = ['40001', '40P01'];
const pauseMillisMax = 128;

/** Resolves with false after a conflict. */
async function attempt(connection: Connection, from: number, to: number, amount: number): Promise<boolean> {
  try {
    await connection.query({ text: 'begin isolation level serializable' });
    // in any other order transfers would deadlock, which takes PostgreSQL a second to find
    for (const id of from < to ? [from, to] : [to, from]) {
      const values = [id, id === to ? amount : -amount];
      const { rows } = await connection.query<{ balance: number }>({ name: 'update', text: update, values });
      if (rows[0].balance < 0) throw new Error(`${id} has too little`);
    }
    await connection.query({ text: 'commit' });
    return true;
  } catch (error) {
    await connection.query({ text: 'rollback' });
    if (conflicts.includes((error as { code?: unknown }).code)) return false;
    throw error;
  }
}

/** Opens the server's pool. */
export async function openTable(setup: PostgresSetup): Promise<Bank> {
  // a scan of a small table would make all transfers conflict
  const pool = await poolOf(setup, '-c enable_seqscan=off');
  let attempts = 0;
  return {
    async transfer(from, to, amount) {
      const connection = await pool.connect();
      try {
        for (let pause = 2; ; pause = Math.min(2 * pause, pauseMillisMax)) {
          attempts += 1;
          if (await attempt(connection, from, to, amount)) return;
          await sleep(Math.random() * pause);
        }
      } finally {
        connection.release();
      }
    },
    async open(accounts) {
      const rows = `select n, ${openingBalance} from generate_series(0, ${accounts - 1}) n`;
      await pool.query({ text: 'create table accounts (id int primary key, balance int) with (fillfactor = 80)' });
      await pool.query({ text: `insert into accounts ${rows}` });
      await pool.query({ text: 'vacuum analyze accounts' });
    },
    async balances() {
      const { rows } = await pool.query<{ balance: number }>({ text: 'select balance from accounts order by id' });
      return rows.map(({ balance }) => balance);
    },
    get attempts() {
      return attempts;
    },
  };
}
