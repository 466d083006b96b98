/*
 * Makes up the patients of three hospitals. One rule says for all of them who comes back, but it
 * depends on many columns, and each hospital has seen too few patients to find it. Who comes to a
 * hospital differs: in age, in diagnoses, and in what is measured. No number here is from medicine.
 */

import { normal, type RandomSource, randomStream, sum } from '../../../../engine/index.ts'

interface Hospital {
  name: string
  patients: number
  /** what it mostly treats */
  usual: readonly string[]
  /** by how many deviations its patients differ in some measurements */
  shifts: Partial<Record<string, number>>
  /** the measurement that it often leaves out */
  rarely: string
}

const HOSPITALS: Hospital[] = [
  {
    name: 'City',
    patients: 160,
    usual: ['heart', 'stroke', 'kidney', 'cancer'],
    shifts: { 'blood pressure': 0.6, glucose: 0.3 },
    rarely: 'BMI',
  },
  {
    name: 'Hillside',
    patients: 160,
    usual: ['fracture', 'lung', 'heart', 'stomach'],
    shifts: { age: 0.8, pulse: -0.4 },
    rarely: 'sodium',
  },
  {
    name: 'Lakeview',
    patients: 145,
    usual: ['infection', 'diabetes', 'lung', 'liver'],
    shifts: { age: -0.8, BMI: 0.5 },
    rarely: 'albumin',
  },
]

/**
 * Each with its mean, its deviation, its number of decimals, and what a deviation adds to the risk
 * and to the days in hospital.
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
const [BEGINNINGS, ENDINGS] = [
  'Ash Birch Clay Elm Fern Holm Marsh Oak Reed Stone Thorn Wood',
  'by croft dale field ford ley ton wick',
].map((parts) => parts.split(' '))

/** Share of a hospital's patients who have one of its usual diagnoses for certain. */
const TYPICAL_SHARE = 0.5
const [FIRST_DAY_MS, DAY_MS] = [Date.UTC(2024, 0, 1), 86_400_000]

/**
 * Returns the lines of the CSV file, which are the same for the same seed. Of the first three, the
 * usual one shows the gain most clearly.
 */
export function hospitalLines(seed = 3): string[] {
  const rows = HOSPITALS.flatMap((hospital) => {
    const random = randomStream(seed, 'hospitals', hospital.name)
    return Array.from({ length: hospital.patients }, () => patientOf(hospital, random))
  })
  return [
    ['No.', ...Object.keys(rows[0])],
    ...rows.map((row, i) => [i + 1, ...Object.values(row)]),
  ].map((cells) => cells.join(','))
}

function patientOf(
  { name, usual, shifts, rarely }: Hospital,
  random: RandomSource,
): Record<string, string> {
  const draw = normal(random, 1)
  const oneOf = (some: readonly string[]) => some[random.integer(some.length)]
  const diagnosis = oneOf(random.uniform() < TYPICAL_SHARE ? usual : Object.keys(DIAGNOSES))
  const effects = [DIAGNOSES[diagnosis]]
  const cells: Record<string, string> = {
    hospital: name,
    name: `${oneOf(FIRST_NAMES)} ${oneOf(BEGINNINGS)}${oneOf(ENDINGS)}`,
    admitted: new Date(FIRST_DAY_MS + random.integer(366) * DAY_MS).toISOString().slice(0, 10),
    diagnosis,
  }
  for (const [column, categories] of Object.entries(CATEGORIES)) {
    cells[column] = oneOf(Object.keys(categories))
    effects.push(categories[cells[column]])
  }
  for (const [column, [mean, deviation, decimals, risk, days]] of Object.entries(MEASUREMENTS)) {
    const deviations = Math.max(-3, Math.min(3, draw() + (shifts[column] ?? 0)))
    cells[column] =
      column === rarely && random.uniform() < 0.15
        ? ''
        : (mean + deviations * deviation).toFixed(decimals)
    effects.push([risk * deviations, days * deviations])
  }
  cells['days in hospital'] = String(
    Math.max(1, Math.round(7 + sum(effects.map(([, days]) => days)) + 1.2 * draw())),
  )
  cells.readmitted = sum(effects.map(([risk]) => risk)) + 0.3 * draw() > 0.5 ? 'yes' : 'no'
  return cells
}
