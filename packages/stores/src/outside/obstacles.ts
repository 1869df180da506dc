// Finds the outside places that a restore could not write. Runs in the archiver.
import { accessSync, constants, existsSync, type Stats, statfsSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { sizeText } from '@idunn/kernel/helper';
import { isErrno } from '@idunn/kernel/trees';
import { roomOf } from '../copy/sparse.ts';
import { RESERVE_BYTES } from '../copy/stores.ts';
import { type RawPath, rawPath } from '../exact/names.ts';
import { pinBelow, walkTree } from '../exact/walk.ts';
import { concerns, type OutsideOrders } from './trees.ts';

const BLOCK_BYTES = 4_096;
/** A small disk keeps only this share of its size as a reserve. */
const RESERVE_SHARE = 0.1;

/** By device, the bytes that a restore adds to a disk, and those that it may use there. */
type Needs = Map<number, { bytes: number; readonly usableBytes: number }>;

const blocksOf = (status: Stats): number => Math.ceil(roomOf(status) / BLOCK_BYTES) * BLOCK_BYTES;
const nearestTo = (path: string): string => (existsSync(path) ? path : nearestTo(dirname(path)));

/**
 * The places are written after the swap, when a full disk keeps the site down. So a reserve stays for the file system's
 * own needs, and for what others write meanwhile.
 */
function usableBytesAt(path: string): number {
  const { bavail, blocks, bsize } = statfsSync(path);
  return Math.max(0, bavail * bsize - Math.min(RESERVE_BYTES, RESERVE_SHARE * blocks * bsize));
}

/** For each place, why it cannot be written, as the end of a sentence that begins with "it", or else `null`. */
export function obstaclesIn(places: readonly OutsideOrders[]): readonly (string | null)[] {
  // Places on one disk share its room.
  const taken = new Map<number, number>();
  return places.map((place) => {
    try {
      const needs = [...needsOf(place)].map(([device, { bytes, usableBytes }]) => ({
        device,
        bytes,
        leftBytes: usableBytes - (taken.get(device) ?? 0),
      }));
      const short = needs.find(({ bytes, leftBytes }) => bytes > leftBytes);
      if (short) return `needs ${sizeText(short.bytes)} more, and its disk has ${sizeText(short.leftBytes)} to spare`;
      for (const { device, bytes } of needs) taken.set(device, (taken.get(device) ?? 0) + bytes);
      return null;
    } catch (error) {
      if (isErrno(error, 'EROFS', 'EACCES', 'EPERM')) return 'is read-only, in whole or in part';
      throw error;
    }
  });
}

/** Throws for what may not be written. What the restore deletes is not counted, because that may go last. */
function needsOf(orders: OutsideOrders): Needs {
  const [needs, isConcerned, top] = [new Map() as Needs, concerns(orders), basename(orders.copy)];
  function deviceOf(path: string): number {
    accessSync(path, constants.W_OK);
    const { dev } = statSync(path);
    if (!needs.has(dev)) needs.set(dev, { bytes: 0, usableBytes: usableBytesAt(path) });
    return dev;
  }
  const below = (path: RawPath): RawPath => path.slice(rawPath(top).length);
  const namesIn = (directory: RawPath, names: readonly RawPath[]): readonly RawPath[] =>
    names.filter((name) => isConcerned(below(`${directory}/${name}`)));

  // Another disk may be mounted inside the place.
  const [devices, counted] = [new Map([['.', deviceOf(nearestTo(orders.live))]]), new Set<number>()];
  for (const { path, status } of walkTree(dirname(orders.copy), top, namesIn)) {
    using live = pinBelow(dirname(orders.live), rawPath(basename(orders.live)) + below(path));
    const isKept = status.isDirectory() ? live?.status.isDirectory() : status.isFile() && live?.status.isFile();
    const device = live && isKept ? deviceOf(live.path) : (devices.get(dirname(path)) ?? 0);
    if (status.isDirectory()) devices.set(path, device);
    const need = needs.get(device);
    if (need === undefined || counted.has(status.ino)) continue;
    if (status.nlink > 1) counted.add(status.ino);
    // A file that is there is written in place.
    if (!live || !isKept) need.bytes += Math.max(BLOCK_BYTES, blocksOf(status));
    else if (status.isFile()) need.bytes += Math.max(0, blocksOf(status) - blocksOf(live.status));
  }
  return needs;
}
