import { assets } from './assets.ts';
import { check } from './check.ts';
import { data } from './data.ts';
import { errors } from './errors.ts';
import { loggedIn } from './logged-in.ts';
import { pages } from './pages.ts';
import { processes } from './processes.ts';
import type { InspectionRule } from './rule.ts';

/** The rules of a deployment. A refusal leads with the first stop, so causes come before their symptoms. */
export const RULES: readonly InspectionRule[] = [data, processes, pages, assets, errors, loggedIn, check];

/** An earlier version rightly lacks pages, and its checks may not know today's data. */
export const RULES_FOR_ROLLBACK: readonly InspectionRule[] = [data, processes, errors, loggedIn];

/** These need no other version. */
export const RULES_WITHOUT_LIVE: readonly InspectionRule[] = [data, check];

/** The watch only asks whether the old version answers. */
export const RULES_FOR_WATCH: readonly InspectionRule[] = [errors];
