export { type DecodedText, decodeText, type TextFault } from './decode.ts';
export { type HtmlPage, type PageAsset, readHtml } from './html.ts';
export { type DecodedJson, decodeJson } from './json.ts';
export { serviceOfLookHost } from './look-host.ts';
export { lookalikeAt, lookalikeIn } from './lookalike.ts';
export {
  MOUNT_MODES_FILE,
  type MountMode,
  mountModeOf,
  mountModesFile,
  mountModeText,
  readMountModes,
} from './mount-modes.ts';
export { whyInstallReadsSource } from './npm-manifest.ts';
export {
  isBookkeeping,
  isPassingName,
  isPassingTable,
  type MixedFolder,
  mixedFolderOn,
  wordsOf,
} from './passing-names.ts';
export { isPlainHeader } from './plain-header.ts';
export { PUSHED_TAG, PUSHED_TAGS_LIMIT } from './pushed-tags.ts';
export { bareLine, SECRET_LIMIT_BYTES, SECRET_NAME, SECRET_NAME_RULE, STORED_FILES_LIMIT } from './secret.ts';
export { isSkipped } from './skip-paths.ts';
export { SNAPSHOT_ROOT } from './snapshot-root.ts';
export { readTextFile } from './text-file.ts';
export { zoneWarning } from './time-zone.ts';
export { maskUrlPasswords } from './url-passwords.ts';
export { volumeStore } from './volume-store.ts';
