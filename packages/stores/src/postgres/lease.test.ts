import { postgresLeaseSuite } from './testing/lease-suite.ts';

postgresLeaseSuite('quick');
