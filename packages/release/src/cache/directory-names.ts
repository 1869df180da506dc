// These directories of the fleet's cache have one folder for each target.

export const KEPT = 'kept-stages';
export const STEPS = 'steps';
export const TOOL_CACHES = 'tool-caches';
