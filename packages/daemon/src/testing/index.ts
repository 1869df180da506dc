export { ROUTES } from '../access/page/permit.ts';
export { PERSON_KIND, type PersonRecord } from '../access/page/record.ts';
export { ALL_KINDS, RECORDS } from '../core/context.ts';
export { createVerifier, type VerifierParts } from '../deploy/verify/verify.ts';
export { signWithPasskey } from './passkey.ts';
export { type WatchingDaemon, watchingDaemon } from './watching-daemon.ts';
