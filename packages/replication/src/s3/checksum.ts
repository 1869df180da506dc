import { createHash } from 'node:crypto';

/** Under Object Lock with a default retention, AWS refuses an upload without a checksum. Every store knows this one. */
export const withChecksum = <Bytes extends Uint8Array>(Body: Bytes): { Body: Bytes; ContentMD5: string } => ({
  Body,
  ContentMD5: createHash('md5').update(Body).digest('base64'),
});
