export { type Subcode, subcode, type WaitCode, type WaitFacts } from './codes.ts';
export { subcodeOf, unknownNameOf, waitFacts } from './facts.ts';
export {
  hasMark,
  isCachedStep,
  leavesOutDatabase,
  MARKS,
  type MarkName,
  matchesAny,
  replayIn,
  replayNote,
  SENTENCES,
  startsWithMark,
} from './released-wording.ts';
