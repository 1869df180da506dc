// Estimates an archive's size from samples, so that one which cannot fit is refused before it fills the disk.
import { deflateRawSync } from 'node:zlib';
import { bytesForCopiesAtSync, freeBytesAtSync, megabytes } from '@idunn/kernel/trees';

const SAMPLE = { bytes: 65_536, everyBytes: 4_194_304 } as const;
/** Small files compress better together than their samples do, so only this share of the estimate must be free. */
const CERTAIN_SHARE = 0.8;

export class NoRoomForArchive extends Error {}

export class PackedSize {
  #readBytes = 0;
  /** The estimate for the bytes read so far. */
  bytes = 0;

  take(chunk: Uint8Array): void {
    const due = (bytes: number): number => Math.floor(bytes / SAMPLE.everyBytes);
    const samples = due(this.#readBytes + chunk.length) - due(this.#readBytes);
    this.#readBytes += chunk.length;
    if (samples === 0) return;
    const sample = chunk.subarray(0, SAMPLE.bytes);
    const ratio = Math.min(1, deflateRawSync(sample, { level: 1 }).length / sample.length);
    this.bytes += samples * SAMPLE.everyBytes * ratio;
  }

  /**
   * Throws `NoRoomForArchive` unless the archive fits into the directory, and leaves the apps room to grow.
   * `freedBytes` of that disk are deleted once the archive is written.
   */
  checkRoomIn(directory: string, freedBytes = 0): void {
    const freeBytes = freeBytesAtSync(directory);
    const usableBytes = Math.min(freeBytes, bytesForCopiesAtSync(directory, freedBytes));
    if (this.bytes * CERTAIN_SHARE <= usableBytes) return;
    const [needed, free, kept] = [this.bytes, freeBytes, freeBytes - usableBytes].map(megabytes);
    const rest = usableBytes < freeBytes ? `, of which Idunn leaves ${kept} for the apps` : '';
    throw new NoRoomForArchive(`it needs about ${needed} in ${directory}, and ${free} are free${rest}`);
  }
}
