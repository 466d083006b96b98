import { showPage } from '../../../app/base/widgets/page.tsx'
import { DeviceApp } from './DeviceApp.tsx'
import { texts } from './texts.ts'

showPage(texts.title, <DeviceApp />)
