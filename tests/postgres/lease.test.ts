import { postgresLeaseSuite } from '@idunn/stores/testing';

for (const version of [14, undefined, 18]) postgresLeaseSuite('whole', version);
