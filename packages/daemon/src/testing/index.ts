export { ROUTES } from '../access/page/permit.ts';
export { PERSON_KIND, type PersonRecord } from '../access/page/record.ts';
export { Catalogues } from '../apps/catalogue/catalogues.ts';
export { filesOfTemplate } from '../apps/catalogue/origin-file.ts';
export { pageWebsites } from '../apps/project-binding/page-websites.ts';
export { ALL_KINDS, RECORDS } from '../core/context.ts';
export { createVerifier, type VerifierParts } from '../deploy/verify/verify.ts';
export { signWithPasskey } from './passkey.ts';
export { type WatchingDaemon, watchingDaemon } from './watching-daemon.ts';
