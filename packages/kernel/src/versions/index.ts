export {
  type AskedVersion,
  NODE_LINES,
  namePatternOf,
  VERSION_FILE_NAMES,
  versionPatternOf,
  versionsAsked,
} from './files.ts';
export { satisfies, singleVersion } from './range.ts';
