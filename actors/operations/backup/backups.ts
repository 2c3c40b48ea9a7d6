/** `backup` and `restore`. They load their code when they are called. */
import type { Ref } from 'nact';
import { hostOf } from '../../groups/host/registry.js';
import { operatorWithin } from '../../groups/admin/admin-endpoint.js';
import type { Backup, BackupOptions, Restored, RestoreOptions } from '../../groups/types/backups.js';

/**
 * Takes one consistent copy of all durable groups and shards of the running domain, into a new or empty directory.
 * Each send is either pending or applied in it. Calls go on meanwhile. If it rejects, it has removed what it wrote.
 *
 * @example
 * ```ts
 * const { bytes } = await backup(system, `/backups/shop-${Date.now()}`);
 * console.log(`${bytes} bytes are safe`);
 * ```
 */
export async function backup(system: Ref<never>, directory: string, options: BackupOptions = {}): Promise<Backup> {
  const host = hostOf(system);
  const { takeBackup } = await import('./taking.js');
  return takeBackup(() => operatorWithin(host), host.options.domain, directory, options);
}

/**
 * Fills a new or empty `directory` from a backup. Do that on each machine before its nodes start. Rejects with
 * {@link DiskFailed} if the backup is not whole or the directory is not empty.
 *
 * @example
 * ```ts
 * const { time } = await restore('/backups/monday', '/srv/shop/data');
 * console.log(`back at ${new Date(time).toISOString()}`);
 * ```
 */
export async function restore(from: string, directory: string, options: RestoreOptions = {}): Promise<Restored> {
  return (await import('./restoring.js')).restoreBackup(from, directory, options);
}
