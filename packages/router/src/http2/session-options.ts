import { LIMITS } from '../limits.ts';

/** Loaded with the first session: a router without one does not pay for it. */
export const http2 = () => process.getBuiltinModule('node:http2');

/** Of every session, with a client or with a service. */
export const SESSION_OPTIONS = {
  settings: {
    enablePush: false,
    maxConcurrentStreams: LIMITS.http2Streams,
    initialWindowSize: LIMITS.http2StreamWindowBytes,
    maxHeaderListSize: LIMITS.backendHeaderBytes,
  },
  // Each cookie is a field of its own; the bytes of a header are what is limited.
  maxHeaderListPairs: 2_048,
  maxSendHeaderBlockLength: 2 * LIMITS.backendHeaderBytes,
  maxSessionMemory: LIMITS.http2SessionMegabytes,
  // A field that comes twice is passed on twice.
  strictSingleValueFields: false,
} as const;
