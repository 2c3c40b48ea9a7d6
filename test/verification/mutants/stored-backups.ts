/** The mutants of docs/internals/store/backups.md. */
import type { Mutant } from './list.js';

/** `npm run verify -- mutants actors/backup/stored` tries them. */
export const storedBackupMutants: readonly Mutant[] = [
{
name:'a backup takes no checkpoint',rule:'P12',why:'Its logs have removed data.',file:'../actors/operating/backup/preparing.js',find:'checkpointNow(member)',replace:'hit()',foundBy:'actors/backup/stored/taking',title:'a removed room of 3 lines in snap'},
{
name:'a backup does not wait for the erasing',rule:'P12',why:'It has the answers of a removed object.',file:'../actors/operating/backup/preparing.js',find:'found.includes(true)',replace:'(found.includes(true) && !hit())',foundBy:'actors/backup/stored/taking',title:'a removed room of 3 lines in snap'},
{
name:'a backup keeps the rows below changes',rule:'P12',why:'Removed objects come back.',file:'../actors/operating/backup/live-rows.js',find:'!changes.has(row[0])',replace:'!changes.has(row[0]) || hit()',foundBy:'actors/backup/stored/taking',title:'a removed room of 3 lines in vol'},
{
name:'a backup keeps dead rows',rule:'P12',why:'It has the collections of a removed object.',file:'../actors/store/keeping/leftovers.js',find:'dead.size === 0',replace:'dead.size === 0 || hit()',foundBy:'actors/backup/stored/taking',title:'a removed room of 40000 lines in vol'},
{
name:'a backup does not sum the rows of a volume',rule:'P12',why:'It lacks a row.',file:'../actors/operating/backup/copying.js',find:'!isSameSummary(',replace:'!hit() && !isSameSummary(',foundBy:'actors/backup/stored/taking',title:'another holder serves if one hides'},
{
name:'a manifest may lack a volume of its log',rule:'P12',why:'The restored log is damaged.',file:'../actors/operating/backup/manifest.js',find:'!== volumesText(entry.volumes)',replace:'!== volumesText(entry.volumes) && !hit()',foundBy:'actors/backup/stored/restoring',title:'a manifest must list'},
{
name:'a packed log names no volumes',rule:'P17',why:'Its rows are removed.',file:'../actors/packing/records.js',find:'if (isStored(state))',replace:'if (isStored(state) && !hit())',foundBy:'actors/backup/stored/restoring',title:'an old type of 64'},
];
