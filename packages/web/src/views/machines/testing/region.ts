import type { RegionAnswer, RegionMachineAnswer, RegionServiceAnswer } from '@idunn/client';

export const member = (name: string, more: Partial<RegionMachineAnswer> = {}): RegionMachineAnswer => ({
  name,
  address: '10.0.0.1',
  wanted: 'active',
  state: 'alive',
  silentForMs: 0,
  routerAnswers: null,
  end: null,
  updating: false,
  services: [],
  memoryBytes: null,
  freePercent: 61,
  kept: [],
  ...more,
});

export const service = (name: string, more: Partial<RegionServiceAnswer> = {}): RegionServiceAnswer => ({
  service: name,
  stamp: 1,
  home: 'web1',
  next: null,
  wanted: 'running',
  state: 'serving',
  settled: true,
  stays: null,
  copiedAgoMs: 400,
  firstCopy: null,
  copyProblem: null,
  copies: [],
  came: null,
  cut: null,
  arrival: null,
  losses: [],
  routersBehind: null,
  moved: false,
  ...more,
});

export const region = (more: Partial<RegionAnswer> = {}): RegionAnswer => ({
  schema: 'idunn.region-view/v1',
  name: 'fra',
  machine: 'web1',
  standing: 'present',
  headroomBytes: null,
  bucket: { url: 's3://idunn-fra', answerMs: 12, awayForMs: null, problem: null },
  machines: [],
  services: [],
  troubles: [],
  ...more,
});
