// What the caller tells the process that captures or applies changes, and what that process answers.
import { join } from 'node:path';

/** One list of one series. */
export interface ListPosition {
  readonly series: number;
  readonly position: number;
}

interface CommonOrders {
  /** A private, durable directory for the catalog. It belongs to one tree, and to one call at a time. */
  readonly work: string;
  /** Keys of 32 bytes in base64. The first encrypts, and each decrypts. */
  readonly keys: readonly string[];
  /** Nobody waits for the answer, so the process yields to the services. */
  readonly isBackground?: boolean;
}

/** A tree that nothing changes while it is read. */
export interface StillTree {
  readonly path: string;
  /** The tree has all that was written before this time. */
  readonly takenMs: number;
  /** A file in which the mirror has noted the ranges that it wrote. */
  readonly writtenIn?: string | undefined;
}

export interface CutOrders extends CommonOrders {
  /** Without a tree, the call only returns unsent files, or begins a series with the list of `source`. */
  readonly tree: StillTree | null;
  readonly series: number;
  /** The last list of the series that has arrived. */
  readonly stored: number | null;
  /** A list of an earlier series, whose packs this series may use. */
  readonly source?: ListPosition | null;
  /** The live data is missing. That is an error if it had entries, because a disk may be gone (I15). */
  readonly mustBeEmpty?: boolean;
  /** The receiver keeps no pack. */
  readonly isDirect?: boolean;
  /** The packs that the store really has. Blocks of any other are sent again, and the next list is full. */
  readonly present?: readonly string[] | undefined;
  /** Makes the next list a full one. */
  readonly isFullDue?: boolean;
  /** A text for the list's header, which the receiver can read. */
  readonly label?: string | undefined;
  /** How many bytes of blocks one call cuts at most. */
  readonly limitBytes?: number;
}

export interface OutgoingFile {
  readonly kind: 'pack' | 'list';
  /** For a pack `SERIES/POSITION/ID`, and for a list its position. */
  readonly name: string;
  /** Its name in the receiver's inbox. */
  readonly fileName: string;
  readonly path: string;
  readonly bytes: number;
  /** For a list: it has all that was written before this time. */
  readonly untilMs?: number | undefined;
}

export interface CutChanges {
  readonly kind: 'cut';
  readonly files: readonly OutgoingFile[];
  /** The last list, once `files` have arrived. */
  readonly position: number | null;
  /** Whether that list equals the tree. */
  readonly isWhole: boolean;
  /** The size of the files that this call has passed, for progress. */
  readonly passedBytes: number;
  readonly cpuMs: number;
}

export interface ApplyOrders extends CommonOrders {
  /** Gives every entry to this owner. Otherwise root keeps the owners, and any other user takes the files. */
  readonly owner?: { readonly uid: number; readonly gid: number } | undefined;
  /** Makes no tree, and compares this one with the lists. */
  readonly comparesWith?: string;
}

export interface AppliedChanges {
  readonly kind: 'applied';
  /** The last list that was read. */
  readonly at: ListPosition | null;
  /** See `ListHeader.baseId`. Only a full list, or one with this id, can follow. */
  readonly baseId?: string | undefined;
  /** Packs that the tree still needs: the first 4,096. */
  readonly missing: readonly string[];
  /** The size of the tree's files, once nothing is missing. */
  readonly bytes: number;
  /** The first difference that `comparesWith` has. */
  readonly difference: string | null;
}

export type WorkerOrders = (CutOrders & { readonly kind: 'cut' }) | (ApplyOrders & { readonly kind: 'apply' });

/** A receiver leaves this much of the disk to the services that run there. */
export const RECEIVER_SPARE_BYTES = 256 * 1_024 ** 2;

export const treeIn = (work: string): string => join(work, 'received');
export const inboxIn = (work: string): string => join(work, 'inbox');
export const outboxIn = (work: string): string => join(work, 'outbox');
export const catalogIn = (work: string): string => join(work, 'catalog.db');

export const packFileName = (name: string): string => `pack.${name.replaceAll('/', '.')}`;
export const listFileName = (position: number): string => `list.${position}`;

/** The reverse of `packFileName` and `listFileName`. Returns `null` for any other file. */
export function parseFileName(fileName: string): Pick<OutgoingFile, 'kind' | 'name'> | null {
  if (/^list\.\d+$/.test(fileName)) return { kind: 'list', name: fileName.slice(5) };
  if (/^pack\.\d+\.\d+\.[\w-]+$/.test(fileName)) return { kind: 'pack', name: fileName.slice(5).replaceAll('.', '/') };
  return null;
}
