export { betterFirstHome } from './decisions/choose.ts';
export * from './decisions/clean-up.ts';
export { decideService } from './decisions/decide-service.ts';
export type { Applicant } from './decisions/membership.ts';
export * from './decisions/secrets.ts';
export type { ActionKind, ServiceAction, ServiceDecision } from './decisions/service/action.ts';
export type { ServiceEvidence } from './decisions/service/evidence.ts';
export { standingOf } from './decisions/service/may-run.ts';
export {
  type ActionResult,
  afterFailure,
  afterSuccess,
  forNewStamp,
  NO_MEMORY,
  type ServiceMemory,
} from './decisions/service/memory.ts';
export { setOf } from './decisions/sets.ts';
export { noRolloutsYet } from './engine/claims/announce.ts';
export { createClaims } from './engine/claims/create-claims.ts';
export { createRegion } from './engine/create-region.ts';
export { foundRegion, type JoinedRegion, joinRegion } from './engine/join.ts';
export { readRecord, settleWrite } from './engine/write.ts';
export * from './model/beat.ts';
export * from './model/claim.ts';
export * from './model/ended.ts';
export { type Copy, isSameRun, type Needs, type Positions, type Run } from './model/field-schemas.ts';
export { KEYS } from './model/keys.ts';
export * from './model/member.ts';
export { operationsSchema } from './model/operations.ts';
export { type RestrictionState, restrictionsSchema, type SharedRestrictions } from './model/restrictions.ts';
export { REGION_RECORD_KINDS, type Tenure } from './model/tenure.ts';
export type * from './model/view.ts';
export type * from './ports/bucket.ts';
export type * from './ports/claims.ts';
export type * from './ports/copies.ts';
export type * from './ports/machine-end.ts';
export type * from './ports/region.ts';
export type * from './ports/restrictions.ts';
export type * from './ports/roster.ts';
export type * from './ports/services.ts';
export type * from './ports/site-copies.ts';
export type * from './ports/traffic.ts';
