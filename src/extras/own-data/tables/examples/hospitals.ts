/*
 * Generates the synthetic patients of three hospitals. One rule decides readmission in all of them,
 * but it depends on many columns, and each hospital has too few patients to learn it alone. The
 * hospitals are non-IID: they differ in age, diagnoses and missing measurements. No number here
 * comes from medicine.
 */

import {
  createNormalSampler,
  type RandomSource,
  randomStream,
  sum,
} from '../../../../engine/index.ts'

interface Hospital {
  name: string
  patients: number
  /** the diagnoses that it mostly treats */
  typicalDiagnoses: readonly string[]
  /** how far the mean of a measurement is shifted here, in standard deviations */
  shifts: Partial<Record<string, number>>
  /** the measurement that it often leaves out */
  oftenMissingColumn: string
}

const HOSPITALS: Hospital[] = [
  {
    name: 'City',
    patients: 160,
    typicalDiagnoses: ['heart', 'stroke', 'kidney', 'cancer'],
    shifts: { 'blood pressure': 0.6, glucose: 0.3 },
    oftenMissingColumn: 'BMI',
  },
  {
    name: 'Hillside',
    patients: 160,
    typicalDiagnoses: ['fracture', 'lung', 'heart', 'stomach'],
    shifts: { age: 0.8, pulse: -0.4 },
    oftenMissingColumn: 'sodium',
  },
  {
    name: 'Lakeview',
    patients: 145,
    typicalDiagnoses: ['infection', 'diabetes', 'lung', 'liver'],
    shifts: { age: -0.8, BMI: 0.5 },
    oftenMissingColumn: 'albumin',
  },
]

/**
 * The distribution of each measurement. `risk` and `days` are what one standard deviation adds to
 * the risk of readmission and to the days in hospital.
 */
const MEASUREMENTS: Record<
  string,
  [mean: number, deviation: number, decimals: number, risk: number, days: number]
> = {
  age: [60, 11, 0, 1.5, 1.2],
  BMI: [27, 3.5, 1, 0.7, 0.2],
  'blood pressure': [132, 16, 0, 0.8, 0],
  pulse: [78, 11, 0, 0.7, 0.3],
  temperature: [37.3, 0.6, 1, 0, 0.8],
  oxygen: [94, 2, 0, -0.9, -0.7],
  glucose: [118, 20, 0, 1, 0.2],
  creatinine: [1.2, 0.25, 2, 1.1, 0.5],
  hemoglobin: [13.2, 1.5, 1, -0.8, -0.5],
  sodium: [139, 3, 0, -0.6, 0],
  albumin: [3.9, 0.45, 1, -0.7, -0.6],
  'white cells': [8.5, 2, 1, 0.6, 0.6],
  potassium: [4.2, 0.4, 1, 0.9, 0],
  platelets: [250, 50, 0, -0.9, 0],
  cholesterol: [200, 30, 0, 0.8, 0],
  'breaths a minute': [17, 2.5, 0, 0.9, 0.3],
  medicines: [6, 2, 0, 0.9, 0.3],
}

/** What each category adds to the risk and to the days in hospital. */
type Effects = Record<string, [risk: number, days: number]>

const DIAGNOSES: Effects = {
  heart: [2.5, 1],
  stroke: [-2, 4],
  kidney: [2, 1],
  cancer: [-1.5, 3],
  fracture: [-3, 2],
  lung: [1.5, 0],
  stomach: [-2, -2],
  infection: [-2.5, -1],
  diabetes: [2, -2],
  liver: [2.5, 0],
  asthma: [2, -2],
  back: [-2.5, -1],
  burn: [-2, 3],
  dementia: [3, 1],
  eye: [-3, -3],
  gallstones: [-2, -1],
  skin: [2, -1],
  thrombosis: [2.5, 1],
}

const CATEGORIES: Record<string, Effects> = {
  sex: { female: [0, 0], male: [0, 0] },
  admission: { planned: [-1.2, -1], emergency: [1.2, 1], transfer: [0, 2] },
  smoker: { never: [-1, 0], earlier: [0, 0], yes: [1, 0.5] },
  treatment: {
    tablets: [1.5, -1],
    infusion: [0.5, 0],
    surgery: [-2, 2],
    catheter: [-1, 0],
    exercises: [-1.5, 1],
    rest: [2, -1],
    diet: [1, 0],
  },
  'goes on to': {
    home: [1.5, -1],
    relatives: [0, 0],
    'day clinic': [-1, 0],
    rehabilitation: [-2, 1],
    'nursing home': [1.5, 1],
  },
  'lives alone': { no: [-0.8, 0], yes: [0.8, 1] },
}

const FIRST_NAMES =
  'Ada Ali Ana Ben Chen Dara Eli Eva Femi Hana Ivo Jo Kai Lea Luca Mei Nia Noor Omar Pia Ravi Sam Tom Uma Yuki Zoe'.split(
    ' ',
  )
const [SURNAME_STARTS, SURNAME_ENDS] = [
  'Ash Birch Clay Elm Fern Holm Marsh Oak Reed Stone Thorn Wood',
  'by croft dale field ford ley ton wick',
].map((parts) => parts.split(' '))

/**
 * The share of a hospital's patients whose diagnosis is drawn from its typical ones instead of from
 * all.
 */
const TYPICAL_SHARE = 0.5
const FIRST_DAY_MS = Date.UTC(2024, 0, 1)
const DAY_MS = 86_400_000
/** The chance that a hospital leaves out its `oftenMissingColumn`. */
const MISSING_PROBABILITY = 0.15
const BASE_DAYS_IN_HOSPITAL = 7
/** A patient whose risk is above this is readmitted. */
const READMISSION_THRESHOLD = 0.5

/**
 * Returns the lines of the CSV file. Of the first three seeds, the default shows the gain from
 * federated training most clearly.
 */
export function generateHospitalCsvLines(seed = 3): string[] {
  const rows = HOSPITALS.flatMap((hospital) => {
    const random = randomStream(seed, 'hospitals', hospital.name)
    return Array.from({ length: hospital.patients }, () => generatePatient(hospital, random))
  })
  return [
    ['No.', ...Object.keys(rows[0])],
    ...rows.map((row, i) => [i + 1, ...Object.values(row)]),
  ].map((cells) => cells.join(','))
}

function generatePatient(
  { name, typicalDiagnoses, shifts, oftenMissingColumn }: Hospital,
  random: RandomSource,
): Record<string, string> {
  const drawNormal = createNormalSampler(random, 1)
  const pickRandom = (options: readonly string[]) => options[random.integer(options.length)]
  const diagnosis = pickRandom(
    random.uniform() < TYPICAL_SHARE ? typicalDiagnoses : Object.keys(DIAGNOSES),
  )
  const effects = [DIAGNOSES[diagnosis]]
  const cells: Record<string, string> = {
    hospital: name,
    name: `${pickRandom(FIRST_NAMES)} ${pickRandom(SURNAME_STARTS)}${pickRandom(SURNAME_ENDS)}`,
    admitted: new Date(FIRST_DAY_MS + random.integer(366) * DAY_MS).toISOString().slice(0, 10),
    diagnosis,
  }
  for (const [column, categories] of Object.entries(CATEGORIES)) {
    cells[column] = pickRandom(Object.keys(categories))
    effects.push(categories[cells[column]])
  }
  for (const [column, [mean, deviation, decimals, risk, days]] of Object.entries(MEASUREMENTS)) {
    const zScore = Math.max(-3, Math.min(3, drawNormal() + (shifts[column] ?? 0)))
    cells[column] =
      column === oftenMissingColumn && random.uniform() < MISSING_PROBABILITY
        ? ''
        : (mean + zScore * deviation).toFixed(decimals)
    effects.push([risk * zScore, days * zScore])
  }
  const noisyDays =
    BASE_DAYS_IN_HOSPITAL + sum(effects.map(([, days]) => days)) + 1.2 * drawNormal()
  cells['days in hospital'] = String(Math.max(1, Math.round(noisyDays)))
  const noisyRisk = sum(effects.map(([risk]) => risk)) + 0.3 * drawNormal()
  cells.readmitted = noisyRisk > READMISSION_THRESHOLD ? 'yes' : 'no'
  return cells
}
