import { z } from 'zod'
import { countHeaderWords, getCodesOffset } from '../base/codes.ts'
import type { Formula } from '../base/formula.ts'
import { createDeviceMessage, readCodes } from './device-message.ts'
import type { CompressorDefinition } from './types.ts'

const hyperparameters = z.object({})

const SCALE_BYTES = 4

/** Sends every entry as a whole number of 127ths of the largest magnitude: 8 bits instead of 32. */
export const byte: CompressorDefinition<typeof hyperparameters.shape> = {
  id: 'byte',
  title: '8-bit quantization',
  source: 'Dettmers (2016), linear form',
  hyperparameters,
  create: () => ({
    async compress(v) {
      const { size } = v
      const scale = v.reduce('largest magnitude')
      const codes = v.encode(8, scale)
      return createDeviceMessage(v, [scale, codes.source], {
        bytes: SCALE_BYTES + size,
        scalars: 1 + size / 4,
        content: codes,
        async read() {
          const withoutHeaders = codes.source.part(countHeaderWords(size, 8), Math.ceil(size / 4))
          const [[largest], words] = await Promise.all([scale.read(), withoutHeaders.read()])
          const bytes = new Int8Array(words.buffer, 0, size)
          return { kind: 'byte', size, scale: largest, codes: bytes }
        },
      })
    },
  }),
}

const copySign: Formula = (m, magnitude, x) => m.mul(magnitude, m.sub(1, m.mul(2, m.above(0, x))))

/** Sends the sign of every entry, and the mean magnitude once: 1 bit instead of 32. */
export const sign: CompressorDefinition<typeof hyperparameters.shape> = {
  id: 'sign',
  title: '1-bit signs',
  source: 'Karimireddy et al. (2019), EF-signSGD',
  hyperparameters,
  create: () => ({
    async compress(v) {
      const { size, space } = v
      const scale = v.reduce('sum of magnitudes')
      const rounded = space.allocate(size).assign(copySign, scale.scale(1 / size), v)
      const codes = v.encode(1)
      return createDeviceMessage(v, [scale, rounded, codes.source], {
        bytes: SCALE_BYTES + Math.ceil(size / 8),
        scalars: 1 + size / 32,
        content: { size, source: rounded },
        async read() {
          const [[mean], coded] = await Promise.all([scale.read(), readCodes(codes)])
          // In codes, a set bit is a negative value. Unused bits must stay zero.
          const bits = coded.codes.subarray(getCodesOffset(size, 1)).map((byte) => ~byte)
          bits[bits.length - 1] &= 0xff >> (8 * bits.length - size)
          return { kind: 'sign', size, scale: mean, bits }
        },
      })
    },
  }),
}
