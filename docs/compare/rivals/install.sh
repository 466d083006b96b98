#!/bin/sh
# Installs Flower, pfl-research, BlazeFL and PyTorch into a folder outside the repository: sh docs/compare/rivals/install.sh FOLDER
# It takes 6 GB, and needs Python 3.12: BlazeFL allows none below, and pfl-research none above. PYTHON names it, if it is not python3.12.
set -eu
folder=${1:?name the folder to install into}
"${PYTHON:-python3.12}" -m venv "$folder"
"$folder/bin/pip" install 'flwr[simulation]==1.42.0' 'pfl[pytorch]==0.6.0' 'blazefl[contrib,reproducibility]==2.0.3' 'torch==2.16.0'
