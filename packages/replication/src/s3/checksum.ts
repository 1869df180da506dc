import { createHash } from 'node:crypto';

/**
 * Adds an MD5 checksum to an upload. AWS requires a checksum under Object Lock with a default retention, and every
 * store accepts MD5.
 */
export const withChecksum = <Bytes extends Uint8Array>(Body: Bytes): { Body: Bytes; ContentMD5: string } => ({
  Body,
  ContentMD5: createHash('md5').update(Body).digest('base64'),
});
