/** The commands and settings that the page has a form for, by the title of its tab. */
const FORMS = [
  ['Settings', /idunn (?:offsite (?:init (?:URL|s3:)|backup)|webhook)|backup_schedule|memory_bytes|under Settings/],
  ['Settings', /[Aa]dd `?\[previews\]/],
  ['Variables', /idunn env (?:set|unset)/],
  ['Domains', /idunn (?:domain (?:add|remove)|password set)/],
] as const;

export interface Shortcut {
  readonly title: (typeof FORMS)[number][0];
  /** The service that the command names. */
  readonly target: string | undefined;
}

/** Where the page does what a message asks for on the command line. */
export function shortcutFor(text: string): Shortcut | undefined {
  const [title] = FORMS.find(([, pattern]) => pattern.test(text)) ?? [];
  const named = /idunn (?:edit|webhook|backup|(?:env|domain|password) [a-z]+) ([a-z\d][a-z\d-]*)/;
  return title && { title, target: named.exec(text)?.[1] };
}
