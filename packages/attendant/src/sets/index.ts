export { bad, good, type ProbeResult } from '../model/reading.ts';
export { judged } from '../probes/http.ts';
export { type SetFinding, SetProber } from './set-prober.ts';
