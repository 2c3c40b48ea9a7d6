/** What a process and its engine's process say to each other. Each message is a list of all that one turn has made. */
import type { LevelDatabase } from './level-database.js';

/** What a database can be asked. */
export type Method = keyof LevelDatabase;

/** A call on the database with this number. `load` needs none. */
export type EngineRequest = readonly [id: number, database: number, method: Method | 'load', args: unknown[]];

/** The result of a request, or why it failed. */
export type EngineReply = readonly [id: number, result: unknown, error?: { code: string; message: string }];
