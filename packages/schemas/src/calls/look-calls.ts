import { post } from './call.ts';

/** The calls about a version that waits for a look. */
export const looks = {
  look: post('/v1/targets/:target/look', 'Run the waiting version on a copy', 'lookRequest', 'lookEvent', {
    as: 'application/x-ndjson',
  }),
  connectToLook: post('/v1/targets/:target/look/connection', 'Carry a browser’s connection', 'bytes', 'lookBytes', {
    as: 'application/octet-stream',
  }),
  discard: post('/v1/targets/:target/look/discard', 'Give up the waiting version', 'discardRequest', 'discarded'),
};
