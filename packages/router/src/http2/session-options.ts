import { LIMITS } from '../limits.ts';

/** Loaded with the first session, so that a router without HTTP/2 does not pay for it. */
export const http2 = () => process.getBuiltinModule('node:http2');

/** The options of every session, with a client or with a service. */
export const SESSION_OPTIONS = {
  settings: {
    enablePush: false,
    maxConcurrentStreams: LIMITS.http2Streams,
    initialWindowSize: LIMITS.http2StreamWindowBytes,
    maxHeaderListSize: LIMITS.backendHeaderBytes,
  },
  // Generous, because each cookie is a separate field. The real limit is the header's size in bytes.
  maxHeaderListPairs: 2_048,
  maxSendHeaderBlockLength: 2 * LIMITS.backendHeaderBytes,
  maxSessionMemory: LIMITS.http2SessionMegabytes,
  // Forward repeated fields as they are.
  strictSingleValueFields: false,
} as const;
