export { isLasting, needsOperator, type Question, questionsOf } from '../consent.ts';
export { COPY_STEP, type Subcode, subcode, type WaitCode, type WaitFacts } from './codes.ts';
export { missingVariablesOf, subcodeOf, unknownNameOf, waitFacts } from './facts.ts';
export {
  advisesBindingChange,
  commitIn,
  hasMark,
  inexactValuesIn,
  isCachedStep,
  isCleanExit,
  isGeneralRemedy,
  leavesOutDatabase,
  MARKS,
  type MarkName,
  matchesAny,
  replayIn,
  replayNote,
  SENTENCES,
  startsWithMark,
  withoutPrinted,
} from './released-wording.ts';
export { restoreSourceOf } from './restore-source.ts';
export { CHECKS, checkOfReplica, withoutReplica } from './verify-checks.ts';
