export { createVerifier, type VerifierParts } from '../verify/verify.ts';
