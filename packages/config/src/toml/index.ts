// The editor of TOML files. An edit changes only the lines that it names, so a person's layout and comments stay.
export { inline, keyOf, multiLine, quoted, settingLines, tableText, tomlOf } from './format.ts';
export { withoutTable, withSetting, withTopLevel } from './keys.ts';
export { withLineReplaced, withLiteral, withoutCommentLines, withoutTopLevel } from './lines.ts';
export { withoutChange } from './revert.ts';
export {
  entryFor,
  isTable,
  sectionsOf,
  type TomlEntry,
  type TomlSection,
  textOfSections,
  tomlOrEmpty,
  valueAt,
  valueIn,
  withItem,
  withKey,
  withoutComment,
  withSection,
  withTable,
} from './sections.ts';
export { isToml } from './syntax.ts';
export { withoutTableAndComments, withTableValues } from './tables.ts';
