/** These are not IANA names, and the runtime maps them to unexpected zones: BST is Bangladesh, and AST is Alaska. */
const MISLEADING_ZONE = /^(?:ACT|ART|AST|BST|ECT|NST|SST)$/i;

/** Names the zone that a misleading abbreviation stands for. `null` for any other name. */
export function zoneWarning(timeZone: string): string | null {
  if (!MISLEADING_ZONE.test(timeZone)) return null;
  const read = new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone;
  return `Idunn reads the zone ${timeZone} as ${read}. Write the IANA name of the zone that you mean.`;
}
