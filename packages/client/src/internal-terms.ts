const INTERNAL_TERMS = /\b(?:Expected|Present|[Ee]pochs?|[Aa]dmitted|[Gg]ranted|_fleet)\b/;

/** Whether a text has a term of the engine, which people should meet only where they ask for details. */
export const hasInternalTerm = (text: string): boolean => INTERNAL_TERMS.test(text);

/**
 * The refusal code to show to people. A released code cannot be renamed, so a code with an internal term is shown as
 * `refused`, and appears only in the details.
 */
export const shownCode = (code: string): string => (hasInternalTerm(code) ? 'refused' : code);

/** The name of a progress event's step for people. The events call a Compose project's rehearsal `trial`. */
export const shownStep = (step: string): string => (step === 'trial' ? 'rehearsal' : step);
