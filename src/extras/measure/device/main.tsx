import { mountPage } from '../../../app/api/side-page.ts'
import { DeviceApp } from './DeviceApp.tsx'
import { texts } from './texts.ts'

mountPage(texts.title, <DeviceApp />)
