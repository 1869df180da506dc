export { type AcmeDriver, createAcmeDriver } from './driver.ts';
export type { ChallengeType, IssuedCertificate, NameRecord, OrderFailure, OrderFault } from './model.ts';
