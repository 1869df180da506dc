export { isWildcardName, wildcardOver } from '@idunn/router';
export { type AcmeDriver, createAcmeDriver } from './driver.ts';
export { createLegoDriver, type LegoDriver } from './lego/driver.ts';
export type { ChallengeType, IssuedCertificate, NameRecord, OrderFailure, OrderFault } from './model.ts';
