# On-screen text of the register. Spanish; all languages have the same ids, arguments, and order.

## Commands

action-submit = Intro
action-submit-help = añade: 12*código o nombre
action-commit = Confirmar
action-commit-help = o + en el teclado numérico
action-yes = Responder que sí
action-dismiss-scan = Descartar un escaneo rechazado
action-refund-amount = Reembolsar un importe
action-correct-tender = Cambiar tipo de pago
action-allow-offline-cards = Subir límite de tarjetas
action-help = Atajos
action-find = Buscar
action-find-help = el texto escrito
action-quantity = Cantidad
action-quantity-help = de la línea marcada: 12
action-void-line = Anular
action-line = Línea
action-customer = Cliente
action-customer-help = número, teléfono o nombre
action-price = Descuento
action-price-help = 10 para un 10 %, o el nuevo precio
action-undo-void = Deshacer
action-hold = Aparcar
action-hold-help = recupera una venta
action-recall = Recuperar
action-hold-list = Ventas aparcadas
action-returns = Devolver
action-returns-help = por n.º de ticket
action-more = Más
action-price-check = Ver precio
action-price-check-help = por código
action-card = Tarjeta
action-card-help = importe parcial: 20
action-total = Efectivo
action-total-help = efectivo entregado: 2000
action-other-tenders = Otro pago
action-back = Atrás
action-void-last = Anular pago, descuento o cupón
action-print = Ticket
action-gift-receipt = Ticket regalo
action-email = Correo
action-approvals = Autorizar
action-registers = Cajas
action-up = Arriba
action-down = Abajo
action-erase = Borrar
action-clear = Borrar todo
action-drawer = Cajón
action-note = Nota
action-reference = Referencia
action-tax = Cambiar impuesto
action-price-details = Detalle de precio
action-reprice = Actualizar precios
action-save-quote = Presupuesto
action-save-order = Pedido
action-void-sale = Anular venta
action-redirect-printing = Imprimir en otra caja
action-training = Formación
action-customer-display = Pantalla cliente
action-color-scheme = Tema de color
action-text-size = Tamaño del texto
action-calibrate = Calibrar pantalla
action-fullscreen = Pantalla completa
action-lock = Bloquear
action-sign-out = Cerrar sesión
action-no-sale = Abrir sin venta
action-cash-drop = Retirada
action-pay-in = Entrada
action-pay-out = Salida
action-safe = Caja fuerte
action-assign-drawer = Asignar cajón
action-count-drawer = Arqueo de caja
action-confirm-date = Fecha y hora
action-open-day = Abrir el día
action-close-day = Cierre del día
action-stock = Recibir mercancía
action-exceptions = Por revisar
action-invite = Añadir una caja
action-continue = Continuar sin una caja
action-add-item = Crear artículo
action-gift-card = Tarjeta regalo
action-points = Puntos
action-voucher = Vale
action-store-credit = Nota de abono
action-account = A cuenta
action-ebt = EBT
action-check = Cheque
action-foreign-cash = Divisas
action-price-by-tender = Precio según pago
action-refund-to-other-tender = Otro reembolso
action-cancel-payments = Anular pagos
action-cancel-card = Cancelar
action-resolve-card-later = Resolver más tarde
action-change-customer = Otro cliente
action-new-customer = Cliente nuevo
action-unset-customer = Quitar de la venta
action-pay-account = Pagar la cuenta
action-edit-customer = Editar
action-purchases = Compras
action-last-receipt = Último ticket
action-return-without-receipt = Sin ticket
action-bottle-return = Envases
action-void-receipt = Anular ticket
action-return-items = Aceptar devolución

## Prompts

prompt-code = Escanee o escriba código, nombre, 12×
prompt-cash = Introduzca el efectivo o lea artículo o tarjeta regalo
prompt-search = Escriba un nombre o número
prompt-number = Toque uno o escriba su número
prompt-percent = Porcentaje
prompt-amount = Importe
prompt-quantity = Cantidad
prompt-reason = Motivo
prompt-tax = Tipo de impuesto
prompt-note = Nota
prompt-reference = Referencia del cliente
prompt-item = Escanee o escriba el artículo
prompt-document = Documento de identidad
prompt-bottle-return = Escanee el envase: 6*código
prompt-end-date = Fecha límite (opcional)
prompt-name = Nombre
prompt-phone = Teléfono
prompt-email = Correo
prompt-email-other = Correo, si es otro
prompt-gift-card = Escanee la tarjeta
prompt-voucher = Escanee el vale
prompt-store-credit = Escanee la nota
prompt-check = Número del cheque
prompt-tender = Forma de pago
prompt-starting-cash = Importe del fondo de caja
prompt-starting-cash-hint = Lo que supere { $amount } sale de la caja fuerte. Menos es un faltante.
prompt-cashier = Número del cajero
prompt-employee = N.º de empleado
prompt-confirm = Confirmar
approval-reason-title = Requiere autorización
prompt-pin = PIN
prompt-close-window = ¿Apagar esta caja?
prompt-close-window-help = No venderá hasta que se inicie de nuevo. La venta abierta se guarda.
prompt-birth-date = 1, 2 o la fecha de nacimiento
prompt-price = Introduzca el precio
prompt-item-name = Nombre del artículo
prompt-weight = Peso en { $unit }
prompt-weight-or-scale = Peso en { $unit }; Intro lee la báscula
prompt-serial = Escanee el número de serie
prompt-lot = Escanee el lote
prompt-kit-component = Escanee lo que elige el cliente
prompt-calibrate = Ponga aquí una tarjeta bancaria y ajuste el marco.
mark-exceptions = Pendiente del encargado
prompt-at-risk = Aceptar sin conexión
prompt-manager = Número del encargado
prompt-continue-risk = La tienda continuará sin { $names }. Las tarjetas regalo, los cupones y los reembolsos ya usados allí podrían aceptarse de nuevo, hasta { $limit } por caja y día. Sus ventas se añadirán cuando vuelva. Si puede encenderla o reconectarla, es mejor hacerlo.
prompt-lift-limit = Confirme que { $names } está apagada. Se quitará el límite diario. Las tarjetas regalo, los cupones y los reembolsos usados allí por última vez podrían aceptarse de nuevo, sin límite. Si puede encenderla una vez, es mejor hacerlo.
accept-risk = Aceptar el riesgo
yes = Sí

## Reasons

reason-shelf-tag = Precio de la etiqueta
reason-damaged = Dañado
reason-price-match = Igualar precio
reason-other = Otro
reason-customer-left = El cliente se fue
reason-cannot-pay = El cliente no puede pagar
reason-mistake = Registrado por error
reason-wrong-tender = Forma de pago errónea
reason-changed-mind = Cambió de idea
reason-customer-request = Lo pide el cliente
reason-store-use = Uso interno
reason-making-change = Cambio
reason-drawer-check = Revisar el cajón
reason-bill = Pagar una factura
reason-store-purchase = Compras de la tienda
reason-count-safe = Contar la caja fuerte
reason-bank-deposit = Depósito bancario
reason-tips = Propinas del personal
reason-other-expense = Otro gasto
reason-other-income = Otro ingreso
reason-from-bank = Efectivo del banco
reason-from-safe = Cambio de la caja fuerte
reason-miscounted = Mal contado
reason-more = Lleva más
reason-fewer = Lleva menos
reason-wrong-item = Artículo equivocado, nuevo
reason-defective = Defectuoso
reason-spoiled = Estropeado
reason-no-card = Tarjeta no disponible
reason-terminal-silent = El terminal no responde
reason-card-slip = El cliente tiene recibo
reason-verified = Comprobado a mano

## Choices

discount-new-price = Precio nuevo
discount-amount = Importe a restar
discount-by-amount = Importe
discount-by-price = Precio
discount-item = Artículo
discount-sale = Venta
discount-repeated = Ya tiene un descuento. El nuevo se suma.
tender-any = Cualquiera

## Notifications

notice-busy = La caja está ocupada. Entrada rechazada.
notice-busy-hint = Espere y vuelva a introducirlo.
notice-dropped = { $count ->
    [one] { $count } entrada descartada.
   *[other] { $count } entradas descartadas.
}
notice-dropped-hint = Revise la venta.
notice-item-skipped = No añadido: { $item }
notice-quantity = { $count } ×
notice-quantity-hint = Ahora escanee el artículo.
notice-removed = Anulado: { $item }
notice-removed-hint = Ctrl+Z lo deshace.
notice-voided = Venta anulada: { $reason }
notice-discount-removed = Se quitó un descuento
notice-coupon-removed = Se quitó un cupón
notice-recalled = Se recuperó una venta
notice-held = Aparcada: { $slip }
notice-held-hint = «Recuperar» (F7) la abre en cualquier caja.
notice-refund = Devuelva { $amount }
notice-too-young = El cliente no tiene la edad mínima.
notice-coupon = Cupón: { $coupon }
notice-coupon-hint = Se usa si descuenta algo.
notice-customer = Cliente: { $name }
notice-cash-moved = Registrado: { $amount }
notice-safe-over = Se esperaba { $expected }. Sobran { $amount }.
notice-safe-short = Se esperaba { $expected }. Faltan { $amount }.
notice-safe-balanced = La caja fuerte cuadra.
notice-safe-opened = Este es su saldo inicial.
notice-safe-counted = Contado en la caja fuerte: { $amount }
notice-drawer-open = El cajón está abierto.
notice-starting-cash = Fondo de caja: { $amount }
notice-enter-again = Regístrelo de nuevo: { $item }
notice-not-on-receipt = No quedan unidades de ese artículo en este ticket. Toque una línea o vuelva a la venta.
notice-done = Hecho.
notice-not-waiting = La tienda no espera a ninguna caja.
notice-continued = La tienda vuelve a funcionar.
notice-limit-lifted = Se ha quitado el límite diario.
notice-continued-hint = Una caja ausente se reconecta al encenderla.
notice-printing = Enviado a la impresora.
notice-printing-hint = Queda en cola hasta que la impresora esté lista.
notice-last-change = Última venta: cambio { $change }
notice-choose-return-reason = Elija primero el motivo de la devolución.
notice-select-return-items = Elija primero los artículos a devolver.
not-recognized = Código o nombre no reconocido.
prompt-item-or-customer = ¿Es el artículo o la tarjeta del cliente?
choice-item = Artículo
notice-no-license = Aquí no se puede usar una identificación. Escanéela durante la venta.
notice-license = Se escaneó la identificación. Solo se guarda la edad.
notice-gift-card-balance = La tarjeta de regalo { $card } tiene un saldo de { $amount }.
notice-no-badge = Este paso no requiere credencial.
notice-no-receipt = Aún no hay ticket.
notice-no-held-sales = No hay ventas aparcadas.
notice-no-approvals = No hay autorizaciones pendientes.
notice-no-foreign-cash = No se aceptan divisas aquí.
notice-nothing-to-undo = Nada que anular.
notice-not-done-hint = No se ha podido hacer. Inténtelo de nuevo.
notice-partly-paid = Ya se ha cobrado un pago.
notice-partly-paid-hint = × anula un pago.
not-signed-in = Inicie sesión primero.
not-locked = Desbloquee primero.
not-answered = Responda primero, o Esc.
not-an-answer = Entrada no válida.
hint-units = { $count } más: { $offer }
hint-different = { $count ->
    [one] { $count } distinto más: { $offer }
   *[other] { $count } distintos más: { $offer }
}
hint-amount = Por { $count } más: { $offer }
not-sold-title = No añadido: { $code }
not-found-title = Artículo desconocido: { $code }
put-away = Descartar
confirm-quantity = ¿Cantidad { $count }?
confirm-cash = ¿{ $given } por { $due }?

## Screens

starting = Iniciando …
sign-in = Iniciar sesión
demo-pin = PIN
demo-preparing = Preparando la demostración
demo-preparing-hint = Podrá iniciar sesión en cuanto esté lista.
demo-importing = Cargando artículos y empleados …
demo-adding-history = Añadiendo ventas de ejemplo …
demo-connecting = Conectando las cajas …
no-customer = Cliente: nombre, teléfono o tarjeta
points = { $count ->
    [one] { $count } punto
   *[other] { $count } puntos
}
tier-silver = Plata
tier-gold = Oro
owes = debe { $amount }
items = { $count ->
    [one] { $count } artículo
   *[other] { $count } artículos
}
lines = { $count ->
    [one] { $count } línea
   *[other] { $count } líneas
}
other-parts = Otros pagos
would-save = ahorra { $amount }
saved = ahorro { $amount }
tax = impuesto { $amount }
deposit = depósito { $amount }
each = { $price } c/u
at-price = { $quantity } a { $price }
comes-back = Devolución
coupon = Cupón { $coupon }
discount = Descuento { $off }
discount-not-given = Descuento de { $off } no aplicado: excesivo para esta venta
discount-outgrown = El { $off } de descuento solo se aprobó por { $amount }
discount-outgrown-hint = Para incluir lo añadido después, quite el descuento y vuelva a aplicarlo.
take-back = Anular: { $what }
to-pay = A pagar
still-to-pay = falta por pagar
to-give-back = A devolver
exact = Exacto
keypad = 1 2 3
keypad-hint = Escriba un código de artículo o un precio.
shift = Mayús
space = espacio
looking = Buscando …
nothing-found = Sin resultados.
in-stock = Existencias, según esta caja
from-age = Desde { $years } años
age-question = ¿Tiene el cliente al menos { $years } años?
age-born = Nacido el { $day } o antes
age-yes = Edad comprobada
age-no = Denegar la venta
kit-left = { $count } más de: { $of }
receipt-of = { $receipt } del { $day }
all-came-back = todo devuelto
returned-of = devuelve { $count } de { $left }
money-goes = Reembolso: { $ways }
approved-offline = aprobado sin conexión
left-on-card = quedan { $amount }
card-waiting = Inserte o acerque la tarjeta
card-busy = Pago en curso; lecturas en espera
card-cancelling = Cancelando el pago …
card-doubt = No repita la operación de { $amount }. Revise el datáfono y su cable: la caja sigue pidiendo el resultado. Si el cliente no puede esperar, elija «Resolver más tarde».
card-refund-doubt = No reembolse { $amount } de otra forma. La caja sigue consultando el resultado. Si el cliente no puede esperar, elija «Resolver más tarde»: se reembolsará cuando vuelva el datáfono.
card-declined = Denegada
card-declined-hint = No se cobraron { $amount }. Pruebe con otra tarjeta u otra forma de pago.
card-not-completed = No completado
card-not-completed-hint = No se cobró { $amount } y la tarjeta no fue rechazada. Revise el terminal e inténtelo de nuevo.
card-over-limit = Tarjetas sin conexión
card-over-limit-hint = No se cobró { $amount }. Ninguna tarjeta puede pagar ahora más de { $left }. Acepte otra forma de pago o pida a un gerente que suba el límite.
state-cards-offline = Tarjetas sin conexión, quedan { $left }
offline-cards-risk = No hay conexión con el banco. Si más tarde rechaza un pago sin conexión, la tienda pierde ese dinero. El límite más alto se mantiene hasta que lo baje en la oficina.
offline-cards-more = Subir el límite en
offline-cards-raised = Se subió el límite. Pruebe la tarjeta otra vez.
give-back = Cambio
give-cash-back = Retiro de efectivo
next-customer = Escanee el primer artículo del siguiente cliente
lane-confirming = Esperando confirmación …
lane-confirming-hint = Puede tardar unos segundos.
lane-slow = Caja ocupada …
waiting = { $count ->
    [0] Puede seguir escaneando.
    [one] { $count } lectura en espera.
   *[other] { $count } lecturas en espera.
}
scans-wait = Lecturas en espera: { $count }

## Status

state-together = Conectada
state-catching-up = Sincronizando
state-partial = { $reachable } de { $lanes } cajas
state-waiting = Encienda { $names }
state-not-responding = Revise { $names }
state-waiting-many = Encienda { $count } cajas
state-check-network = Revise la red
state-waiting-detail = Puede vender. Toque para ver más.
state-alone = Sin conexión desde { $since }. Puede vender.
state-alone-detail = { $count ->
    [one] { $count } venta por sincronizar. Tarjetas regalo, puntos y devoluciones: con un encargado.
   *[other] { $count } ventas por sincronizar. Tarjetas regalo, puntos y devoluciones: con un encargado.
}
state-alone-limits = Las tarjetas regalo, los puntos y los reembolsos requieren un gerente.
state-stop = Fuera de servicio
stop-hint = No venda aquí. Envíe a los clientes a otra caja y llame a un encargado.
in-training = Formación: ventas ficticias
print-jobs-waiting = { $count ->
    [one] { $count } impresión en espera.
   *[other] { $count } impresiones en espera.
}
no-printer = Esta caja no tiene impresora.
lane-this = Esta caja
lane-reached = Conectada
lane-away = Averiada o desconectada
lane-switched-off = Apagada
lane-awaited = Necesaria: enciéndala o revise su cable
head-office = Central
hq-up-to-date = al día
hq-behind = { $count ->
    [one] { $count } registro por enviar
   *[other] { $count } registros por enviar
}
hq-sales = { $count ->
    [one] { $count } venta por enviar
   *[other] { $count } ventas por enviar
}
hq-since = desde { $time }
hq-syncing = { $lane } sincroniza
hq-forked = una segunda máquina funcionó como { $lane }; sus ventas se conservan aparte

## Customer display

welcome = Bienvenido
thank-you = Gracias
scan-receipt = Escanee para ver su ticket
your-change = Su cambio
card-or-cash = ¿Tarjeta o efectivo?

## First-run setup

action-import = Importar artículos
action-take-over = Retomar una venta
notice-no-open-sales = Ninguna otra caja tiene una venta abierta.

sale-at-work = En curso
sale-stranded = La caja no responde
sale-paid = { $amount } pagados

# Menus
menu-sale = Opciones de venta
menu-manager = Encargado
menu-display = Pantalla

## Devices, registers and takeover

devices-example = Por ejemplo, { $value }
bar-manager = Con { $name }
action-devices = Dispositivos
registers-down = { $count ->
    [one] { $count } caja no responde.
   *[other] { $count } cajas no responden.
}
customer-display-failed = No se pudo abrir el visor del cliente. Revise su pantalla y reinicie la caja.
takeover-register-down = { $register } no responde.
takeover-question-unpriced = ¿Asumir su venta?
takeover-already-paid = Ya pagado: { $amount }.
takeover-accept = Asumir
takeover-dismiss = Ahora no
receipt-code-summary = SOLO RESUMEN. Pida el ticket completo.
devices-done = Listo
devices-printer = Impresora de tickets
devices-terminal = Datáfono
devices-scale = Báscula
devices-mail = Tickets por correo
devices-set-up-printer = Configurar impresora
devices-set-up-terminal = Configurar datáfono
devices-set-up-scale = Configurar báscula
devices-set-up-mail = Configurar correo
devices-test-printer = Página de prueba
devices-test-terminal = Probar datáfono
devices-test-scale = Leer el peso
devices-test-mail = Correo de prueba
devices-test-drawer = Abrir el cajón
devices-drawer-help = El cajón se conecta a la impresora. Abrirlo aquí cuenta como apertura sin venta.
devices-no-printer = Ninguna. Los clientes escanean su ticket como código QR.
devices-no-terminal = Ninguno. Esta caja no acepta tarjetas.
devices-no-scale = Ninguna. El peso se teclea a mano.
devices-no-mail = Sin configurar.
devices-untested = Configurado. Haga una prueba para asegurarse.
devices-testing = Probando …
devices-overridden = Fijado por el instalador
devices-password-missing = Introduzca la contraseña en esta caja.
devices-standalone-state = Independiente. El importe se teclea en el datáfono.
devices-search = Buscar de nuevo
devices-searching = Buscando …
devices-none-found = No se encontró nada. Conecte el dispositivo, enciéndalo y busque de nuevo, o introduzca su dirección.
devices-address = Dirección
devices-printer-address-help = La mayoría imprime su dirección si mantiene pulsado el botón de avance al encenderla.
devices-printer-kind = Tipo de impresora
devices-printer-escpos = Estándar
devices-printer-image = Como imagen
devices-printer-star = Star TSP100
devices-printer-kind-help = Elija «Como imagen» si los acentos se imprimen mal.
devices-paper = Ancho del papel
devices-scale-help = La báscula debe usar el protocolo Toledo 8217.
devices-scale-unit = La báscula pesa en
devices-save = Guardar y probar
devices-remove = Quitar
devices-standalone = Datáfono independiente
devices-standalone-help = Cualquier marca. Usted teclea el importe.
devices-integrated-help = La caja envía el importe.
devices-fallback = Usar un datáfono independiente cuando este no responda
devices-fallback-help = También se aplica a todas las cajas sin datáfono conectado.
devices-terminal-none = Sin datáfono
devices-terminal-none-help = Sin pagos con tarjeta.
devices-terminal-kinds-help = Si tiene dudas, elija el datáfono independiente. Esta opción y «Sin datáfono» se aplican a todas las cajas sin datáfono conectado.
devices-unchanged = Sin cambios
devices-mail-from = Dirección del remitente
devices-mail-server = Servidor de correo saliente
devices-mail-user = Usuario
devices-mail-password = Contraseña
devices-mail-encryption = Cifrado
devices-unencrypted = Ninguno
devices-mail-port = Puerto
devices-port-standard = Estándar
devices-port-invalid = Introduzca un puerto hasta 65535 o déjelo vacío.
devices-mail-help = Su proveedor los indica como ajustes SMTP. Se aplican a todas las cajas, pero la contraseña se queda en esta.
takeover-question = { $count ->
    [one] ¿Asumir { $count } artículo, { $total }?
   *[other] ¿Asumir { $count } artículos, { $total }?
}
registers-open-sale = { $count ->
    [one] Venta abierta, { $count } artículo
   *[other] Venta abierta, { $count } artículos
}
receipt-code-shortened = { $count ->
    [one] ABREVIADO: falta { $count } línea. El total está completo.
   *[other] ABREVIADO: faltan { $count } líneas. El total está completo.
}

## Price details

explain-saves = Ahorra { $amount }.
explain-saves-on = Ahorra { $amount } en { $items }.
explain-earns = Da { $points }.
explain-applied = Aplicada a esta venta.
explain-capped = Un límite reduce el descuento en { $amount }.
explain-starts = No está activa hasta el { $time }.
explain-ended = Esta promoción ha terminado.
explain-other-customer = No es válida para este cliente.
explain-other-location = No es válida en esta caja.
explain-needs-coupon = Requiere el cupón { $coupon }.
explain-needs-tender = Solo con esta forma de pago: { $tender }.
explain-limit-reached = Se ha alcanzado su límite.
explain-add = Añada { $quantity } más para obtenerla.
explain-add-different = Artículos distintos que faltan: { $count }.
explain-spend = Gaste { $amount } más para obtenerla.
explain-blocked = No acumulable con { $other }.
explain-beaten = El cliente ahorra { $amount } más con { $other }.
explain-no-discount = No daría ningún descuento.
explain-not-chosen = Se aplicaron otras promociones.

## Sheets

sheet-value-required = Rellene este campo.
sheet-choice-required = Elija una opción.
sheet-toggle-required = Confirme para continuar.
sheet-number-invalid = Introduzca un número.
sheet-count-invalid = Introduzca un número entero.
sheet-discard-question = ¿Descartar los datos introducidos?
sheet-discard = Descartar
sheet-keep-editing = Seguir editando
sheet-search = Buscar
sheet-no-matches = No hay resultados.
sheet-working = Un momento…
sheet-hide-keyboard = Ocultar teclado
sheet-close-first = Termine o cierre antes esta pantalla.
sheet-scan-ignored = El código no se ha usado. Salga de esta pantalla para vender artículos.
action-next-control = Campo siguiente
action-previous-control = Campo anterior
action-left = Izquierda
action-right = Derecha

## Sign-in, approvals and employees

staff-role-cashier = Cajero
staff-role-supervisor = Supervisor
staff-role-manager = Encargado
staff-sign-in-hint = Toque su nombre o escanee su credencial.
staff-locked = Caja bloqueada
staff-locked-hint = Quien la desbloquee inicia sesión.
staff-locked-sale-hint = La venta se conserva. Quien desbloquee la continúa.
staff-manager-needed = Requiere el PIN de un encargado. El cajero sigue conectado.
staff-supervisor-needed = Requiere el PIN de un supervisor. El cajero sigue conectado.
staff-choose = ¿Quién es usted?
staff-choose-hint = Toque su nombre o escriba su n.º de empleado.
staff-pin-hint = Escriba su PIN o escanee su credencial.
staff-more = Más ({ $page } de { $pages })
staff-forgot-pin = ¿Olvidó el PIN?
approval-review = Autorización solicitada
approval-by-supervisor = Autorización de un supervisor, aquí o en cualquier caja
approval-by-manager = Autorización de un encargado, aquí o en cualquier caja
approval-declining = Va a rechazar esta solicitud
approval-gone = Esta solicitud se retiró o ya se respondió
approval-requested-by = Solicitado por { $name } en { $register }
approval-reason = Motivo: { $reason }
approval-items = { $count ->
    [one] { $count } artículo
   *[other] { $count } artículos
    }
approval-more-items = { $count ->
    [one] + { $count } artículo
   *[other] + { $count } artículos
    }
approval-pin-to-approve = Escriba su PIN para autorizar.
approval-pin-to-decline = Escriba su PIN para rechazar.
approval-approve = Autorizar
approval-decline = Rechazar
approval-withdraw = Retirar
approval-keep-selling = Seguir vendiendo
approval-next = Siguiente
approval-approved = Autorizado por { $name }.
approval-declined = Rechazado por { $name }.
approval-withdrawn = Solicitud retirada.
approval-you-approved = Autorizado para { $name }.
approval-you-declined = Rechazado para { $name }.
action-employees = Empleados
employee-list-hint = Toque un empleado para cambiar su PIN o su función.
employee-add = Añadir empleado
employee-name = Nombre
employee-role = Función
employee-status = Estado
employee-active = Activo
employee-inactive = Desactivado
employee-active-hint = Un empleado desactivado no puede iniciar sesión. Sus ventas se conservan.
employee-cashier-hint = Cobra y pide autorización para devoluciones y cambios de precio.
employee-supervisor-hint = También autoriza devoluciones, descuentos y cambios de precio.
employee-manager-hint = Puede hacerlo todo, incluso gestionar empleados y ajustes.
employee-new-pin = PIN nuevo
employee-pin-again = Repetir el PIN
employee-pin-hint = De 4 a 8 dígitos
employee-pin-keep-hint = Déjelo vacío para mantener el PIN actual.
employee-pins-differ = Los dos PIN no coinciden. Escriba ambos de nuevo.
employee-save = Guardar
employee-saved = Se guardaron los cambios de { $name }.
employee-added = { $name } ya puede iniciar sesión en todas las cajas, con el n.º de empleado { $id }.
recovery-intro = Cualquier encargado puede restablecer su PIN en Empleados. Si ninguno puede iniciar sesión, use la clave de recuperación de la tienda.
recovery-set-pin = Cambiar el PIN

# Drawer count, end of day and reports
action-report-x = Imprimir informe X
drawer-count-step = Recuento
drawer-count-review = Revisar
drawer-count-result = Resultado
drawer-count-instructions = Indique el número de billetes y monedas.
drawer-count-earlier = El último arqueo apartó { $amount } para la caja fuerte. No vuelva a contar ese dinero.
drawer-count-other-cash = Otro efectivo
drawer-count-checks = Cheques
drawer-count-vouchers = Vales
drawer-count-foreign = Efectivo en { $currency }
drawer-count-total = Efectivo contado: { $amount }
drawer-count-open = Abrir cajón
drawer-count-invalid = Revise este número.
drawer-count-final = Solo un gerente puede cambiar un arqueo confirmado.
drawer-count-float-hint = El efectivo que había en el cajón antes de la primera venta. Déjelo vacío si no había.
drawer-count-empty = No se ha contado nada. El cajón se registrará como vacío.
drawer-count-edit = Corregir
drawer-count-confirm = Confirmar recuento
drawer-count-closed = El cajón está contado y cerrado.
drawer-count-expected = Esperado
drawer-count-counted = Contado
drawer-count-over-short = Descuadre
drawer-count-balanced = La caja cuadra.
drawer-count-others-differ = El efectivo cuadra, pero otra forma de pago no.
drawer-count-short = Faltan { $amount } en efectivo.
drawer-count-over = Sobran { $amount } en efectivo.
drawer-count-stays = Queda en el cajón
drawer-count-stays-hint = Déjelo vacío para mantener el fondo de caja. El resto va a la caja fuerte.
drawer-count-stays-too-much = Es más de lo que ha contado.
drawer-count-recount = Volver a contar
start-of-day-title = Fondo de caja
start-of-day-first = ¿Cuánto efectivo hay en el cajón?
start-of-day-stayed = Quedaron { $amount } en el cajón.
start-of-day-enter = Indicar importe
start-of-day-confirm = Confirmar importe
start-of-day-other = Otro importe
end-of-day-open-sales = Ventas abiertas
end-of-day-z-report = Informe Z
end-of-day-store = Tienda
end-of-day-continue = Continuar
end-of-day-done = Listo
end-of-day-later = Todavía no
end-of-day-sale-open = Hay una venta abierta en esta caja
end-of-day-sale-open-advice = Cóbrela, anúlela o póngala en espera. Después vuelva a iniciar el cierre.
end-of-day-back-to-sale = Volver a la venta
end-of-day-no-open-sales = No hay ventas abiertas
end-of-day-count-next = Ahora cuente el cajón.
end-of-day-unfinished = Estas ventas no están terminadas. Se conservan y cuentan el día en que se paguen.
end-of-day-open-at = Abierta en { $name }
end-of-day-on-hold = En espera
end-of-day-sale = Cliente o primer artículo
end-of-day-paid = Ya pagado
end-of-day-synced = Todas las ventas de esta caja están sincronizadas.
end-of-day-offline-cards = { $amount } en pagos con tarjeta sin conexión aún no han llegado al banco. Deje los terminales encendidos.
end-of-day-unsynced = { $count ->
    [one] { $count } venta no se ha sincronizado con las demás cajas. Está guardada aquí y puede cerrar el día. Deje esta caja encendida hasta que vuelva a conectarse.
   *[other] { $count } ventas no se han sincronizado con las demás cajas. Están guardadas aquí y puede cerrar el día. Deje esta caja encendida hasta que vuelva a conectarse.
}
end-of-day-close-register = Cerrar caja y emitir informe Z
end-of-day-z-printed = Esta caja está cerrada. El informe Z { $number } se ha enviado a la impresora.
end-of-day-z-saved = Esta caja está cerrada. El informe Z { $number } está guardado, pero no hay impresora.
end-of-day-last-register = No queda ninguna otra caja abierta. Cierre el día de la tienda para terminar.
end-of-day-others-open = Esta caja ha terminado. Cierre la tienda en la última caja. Si la cierra ahora, las ventas posteriores se añadirán a este día como tardías.
end-of-day-store-closed = El día de la tienda está cerrado.
end-of-day-close-store = Cerrar la tienda
end-of-day-close-store-anyway = Cerrar la tienda de todos modos
closed = Cerrada
closed-shut-down = Apagar
closed-any-first = Mañana puede encender primero cualquier caja.
closed-this-first = Apague { $name } en último lugar y enciéndala la primera mañana.
closed-last-first = Mañana, encienda primero la caja que cierre en último lugar.
report-print = Imprimir
report-printing = El informe se ha enviado a la impresora.
report-registers-missing = { $count ->
    [one] { $names } no responde. Pueden faltar sus últimas ventas hasta que vuelva.
   *[other] { $names } no responden. Pueden faltar sus últimas ventas hasta que vuelvan.
}
report-register = Caja
report-status = Estado
report-register-open = Abierta
report-register-closed = Cerrada
report-register-missing = Sin respuesta
report-no-sales = Sin ventas
report-collected = Total cobrado
report-tender = Forma de pago
report-count = N.º
report-amount = Importe
report-receipts = Tickets

## Setup

setup-welcome = Le damos la bienvenida a Lanemesh
setup-language = Idioma
setup-language-name = Español
setup-register = Configurar esta caja
setup-register-text = Se tarda unos dos minutos.
setup-new = Crear una tienda
setup-new-detail = Esta es la primera caja
setup-step-start = Inicio
setup-step-store = Tienda
setup-step-owner = Titular
setup-step-items = Artículos
setup-step-devices = Equipos
setup-step-finish = Fin
setup-next = Siguiente
setup-optional = Opcional
setup-country-title = ¿Dónde está su tienda?
setup-country = País
setup-country-hint = El país determina la moneda, las unidades y los tipos impositivos sugeridos.
setup-time-zone = Zona horaria
setup-currency = Moneda
setup-weight = Pesos
setup-pounds = Libras
setup-kilograms = Kilogramos
setup-rate-standard = Tipo general
setup-rate-reduced = Tipo reducido
setup-rate-further = Otro tipo
setup-rates-known = Son los tipos nacionales de 2026. Compruebe que se aplican a su tienda.
setup-rates-unknown = Introduzca su tipo impositivo, o 0 si no cobra impuestos.
setup-tax-included = Los precios incluyen impuestos
setup-rounds-cash = Redondear los pagos en efectivo a 5 centavos
setup-fiscal-required = { $country } exige un dispositivo fiscal o un software certificado ({ $requirement }). Lanemesh aún no lo admite. Consulte a su asesor fiscal antes de hacer ventas reales.
setup-fiscal-unknown = Lanemesh no es un dispositivo fiscal certificado. Pregunte a su asesor fiscal qué normas se aplican a sus cajas.
setup-store-title = Datos de su tienda
setup-store-name = Nombre de la tienda
setup-street = Calle y número
setup-city = Código postal y ciudad
setup-tax-number = Número fiscal (NIF, RFC)
setup-receipt-preview = Se imprime en los tickets
setup-owner-title = Su acceso
setup-owner-name = Su nombre
setup-owner-note = Usted es el primer encargado de la tienda. Podrá añadir empleados más tarde.
setup-items-title = ¿Cómo quiere añadir los artículos?
setup-items-none = Empezar de cero
setup-items-none-detail = Añada artículos al escanearlos
setup-items-sample = Datos de ejemplo
setup-items-sample-detail = Podrá eliminarlos después
setup-items-file = Importar un archivo
setup-items-file-detail = CSV de una hoja de cálculo u otro TPV
setup-review = Resumen
setup-review-note = El país y la moneda no se podrán cambiar aquí más tarde.
setup-create = Crear tienda
setup-waiting = Creando la tienda…
setup-devices-title = Conecte sus equipos
setup-devices = Configurar equipos
setup-devices-detail = Impresora, datáfono y balanza
setup-devices-note = Su tienda está lista. Puede cobrar en efectivo sin equipos y configurarlos más tarde.
setup-printer = Impresora
setup-card-terminal = Datáfono
setup-device-ready = Sí
setup-device-missing = No
setup-start-selling = Empezar a vender
setup-fault-text = Es demasiado largo o parece un número de tarjeta.
setup-fault-tax-rate = Introduzca un tipo de 0 a 100.
setup-fault-currency = Esta tienda ya tiene precios en otra moneda. Elija un país con esa moneda.
setup-fault-pin = Elija un PIN de 4 a 8 dígitos que no sea fácil de adivinar.
setup-fault-already = Esta tienda ya está configurada. Espere a que la caja tenga sus datos e inicie sesión.
setup-fault-not-saved = No se pudo guardar. Sus datos se conservan. Compruebe que el disco no esté lleno e inténtelo de nuevo.

## Joining a store

restore-title = Restaurar una tienda
restore-detail = Continuar desde una copia
restore-source = ¿Dónde está la copia?
restore-drive = Unidad USB
restore-folder = Carpeta
restore-path = Ruta de la carpeta
restore-hq = Central
restore-no-drive = Conecte la unidad con sus copias. Aparecerá aquí automáticamente.
restore-key-hint = La anotó o la imprimió al configurar la tienda.
restore-hq-code-hint = Pida a la central un código nuevo para esta tienda.
restore-without-hq = Restaurar sin la central
restore-caution = Restaure solo si se han perdido todas las cajas. Si alguna funciona, vuelva atrás y únase a la tienda.
restore-submit = Restaurar
restore-progress = Restaurando: { $percent } %
restore-progress-note = Puede tardar unos minutos. Si se interrumpe, vuelva a empezar.
restore-done = La tienda se ha restaurado
restore-backup-from = Copia del
restore-number = Nuevo número de caja
restore-from-hq = Tickets más recientes de la central
restore-until = Ventas restauradas hasta
restore-until-note = Faltan las ventas posteriores. Si aparece una caja antigua, consérvela: el soporte técnico puede añadir sus ventas.
restore-skipped = Se omitió una copia dañada.
restore-gaps = No se pudieron leer algunos tickets antiguos. Los saldos no cambian.
restore-enroll = Conecte con la central con un código nuevo para recibir las ventas recientes.
restore-approvals = Los saldos y devoluciones anteriores requieren autorización hasta que resuelva la restauración en «Por revisar».
restore-fault-key = La clave tiene un error. Revise cada carácter.
restore-fault-not-found = No se encontró ninguna copia. Revise la clave y la ubicación.
restore-fault-hq-code = No se aceptó el código. Pida uno nuevo para esta tienda.
restore-fault-hq = No hay conexión con la central. Revise la red y reinténtelo.
restore-fault-damaged = Todas estas copias están dañadas. Pruebe otra ubicación.
restore-fault-newer = Esta copia requiere una versión más reciente. Actualice esta caja.
join-title = Unirse a una tienda
join-detail = Ya hay otra caja configurada
join-step = Unirse
join-code = Código de alta
join-code-where = Para obtener un código, en una caja ya configurada elija { $more } › { $manager } › { $invite }.
join-register-name = Nombre de la caja
join-submit = Unirse a la tienda
join-waiting = Buscando la tienda…
join-fault-code = Este código es incorrecto, ha caducado o ya se usó. Revíselo u obtenga otro.
join-fault-not-found = Ninguna caja aceptó este código. Compruebe que la otra caja lo muestra y está en la misma red.
enrollment-code = Código de alta
enrollment-intro = Pida un código de alta a la central y péguelo o escanéelo aquí. Conecta todas las cajas de esta tienda.
enrollment-change = Si la central ha cambiado de dirección o le ha enviado un código nuevo, introduzca la nueva dirección o el código.
enrollment-connect = Conectar
enrollment-review = Unirse a la cadena cambia esto
enrollment-join = Unirse a la cadena
enrollment-done = La tienda está conectada
enrollment-done-text = Todas las cajas envían ahora sus ventas a la central.
invite-requesting = Creando un código…
invite-step-connect = Conecte la nueva caja a la misma red e inicie Lanemesh en ella.
invite-step-choose = Elija «{ $join }».
invite-step-enter = Introduzca este código:
invite-validity = { $count ->
    [one] El código vale para una caja y caduca en { $count } minuto.
   *[other] El código vale para una caja y caduca en { $count } minutos.
}
invite-waiting = Esperando a la nueva caja…
invite-expired = El código ha caducado
invite-expired-text = Ninguna caja lo ha usado.
invite-failed = No se pudo crear un código
invite-failed-text = Compruebe que las demás cajas están encendidas y conectadas e inténtelo de nuevo.
invite-new-code = Nuevo código
invite-joined = { $name } se ha unido
invite-joined-text = Recibe sus artículos y empleados automáticamente. Inicie sesión en ella para configurar sus equipos.
invite-another = Añadir otra
invite-done = Listo

## Payments

register-down = Esta caja no funciona
register-down-detail = No cobre aquí.
register-down-queued = { $count ->
    [0] Las lecturas esperan a que vuelva.
    [one] { $count } lectura espera a que vuelva.
   *[other] { $count } lecturas esperan a que vuelva.
}
register-down-refused = No aceptado: esta caja no funciona.
register-down-sale = No cobre aquí. La venta está guardada. Si esta caja no vuelve enseguida, retome la venta en otra caja.
register-down-scans = No cobre aquí. Las últimas lecturas faltan en la venta guardada. Si la retoma en otra caja, vuelva a escanear: { $codes }
refused-scan-taken-over = No está en la venta que asumió otra caja. Vuelva a escanearlo allí.
register-down-idle = No cobre aquí. Si esta caja no vuelve enseguida, envíe a los clientes a otra caja y reinicie esta.
register-down-payment = El último pago no está confirmado y no se repetirá. Espere un momento o retome la venta en otra caja para ver qué está pagado.
register-down-discard = Descartar lecturas en espera
refused-scans-more = Mostrar { $count } más
refused-scan-after-payment = Anule los pagos para añadirlo o cóbrelo en otra venta.
payment-cash-or-gift-card = Introduzca el efectivo o lea una tarjeta regalo
payment-amount-optional = Importe, si no es el total
payment-amount-optional-refund = Elija cómo reembolsar
payment-foreign-amount = Importe entregado en esta moneda
payment-gift-card-balance = Saldo de la tarjeta
payment-eligible = Elegible
payment-choose-method = Elija una forma de pago
payment-not-an-amount = Eso no es un importe. No se cobró nada.
payment-amount-typed = Ha introducido { $amount }. Toque Efectivo o bórrelo primero.
payment-wait = Esperar
payment-total-changed = El importe es ahora de { $amount }
payment-refund-changed = El reembolso es ahora de { $amount }
payment-total-changed-hint = Aún no se ha cobrado nada. Indique el nuevo importe y continúe.
payment-approval-pending = Hay una autorización pendiente
payment-approval-pending-hint = El total aún no incluye el cambio. Al continuar se retira la solicitud.
payment-take-back = Recupere { $amount }
commit-cash = Cobrar { $amount }
commit-cash-change = Cobrar { $amount }, cambio { $change }
commit-cash-part = Cobrar { $amount }, faltan { $rest }
commit-refund-cash = Reembolsar { $amount } en efectivo
commit-tender = Cobrar { $amount }: { $tender }
commit-tender-up-to = Cobrar hasta { $amount }: { $tender }
commit-refund = Reembolsar { $amount }: { $tender }
commit-price = Vender por { $amount }
commit-sell = Vender { $what }, { $amount }
commit-quantity = Vender { $count }
commit-load = Cargar { $amount } en { $card }
commit-discount = { $off } menos: { $after } en vez de { $before }
commit-new-price = Nuevo precio: { $after } en vez de { $before }
commit-new-price-less = Nuevo precio: { $after }, menos { $off }
commit-refund-amount = Reembolsar { $amount }. El cliente se queda el artículo.
commit-correct-tender = Registrar { $amount } como { $tender }
commit-void-receipt = Anular ticket, reembolsar { $amount }
commit-allow-offline = Permitir { $amount } más
bill-change = cambio { $change }
finish-sale = Finalizar
doubt-item-code = { $code } es también el código de { $item }
doubt-add-item = Añadir { $item }
doubt-price = ¿Es correcto { $price }?
doubt-card-number = ¿Es { $number } el número de la tarjeta?
doubt-card-repeated = ¿Cargar { $card } otra vez?
doubt-typed-ahead = ¿Es esto lo que quería?
doubt-hint = Aún no se ha registrado nada.
prompt-choose-answer = Elija una respuesta abajo
prompt-returned-item = Escanee o toque lo que se devuelve
notice-use-payment-key = Intro solo añade artículos. Pulse Efectivo (F12) o Tarjeta (F11) para cobrar este importe.
notice-use-commit-key = Revise la tecla que muestra el resultado y tóquela, o pulse { $key }.
notice-not-applied = No se ha hecho: { $what }
notice-not-a-quantity = Ese número parece un código. Para esa cantidad, añada el artículo y elija Cantidad.
notice-nothing-due = No hay nada que cobrar. Pulse Finalizar (Shift+F12).
notice-settle-scans = Primero venda o descarte cada escaneo en rojo. Ctrl+N descarta uno.
notice-touch-again = Puede haber sido un doble toque. Si era intencionado, toque otra vez.
notice-open-receipt = Escanee primero el ticket o búsquelo en Devolución.
notice-nothing-to-refund = Ya se devolvió todo lo de este ticket.
notice-no-other-tender = Este pago no se puede cambiar. Solo es posible entre efectivo, un terminal independiente y tipos de pago propios.
notice-tender-corrected = El ticket { $receipt } consta ahora como { $tender }.
correct-tender-note = No se mueve dinero. Se corrige el registro del ticket { $receipt } y queda en la auditoría.
correct-tender-from = Registrado como
correct-tender-payment = { $tender } { $amount }
correct-tender-same = Elija otro tipo de pago.
correct-tender-to = Pagado en realidad con
return-price = Precio pagado
return-price-today = El de hoy
receipts-open = Devolver o corregir
not-sold-variant = No añadido
refused-scan-no-variant = { $item }: no se eligió talla ni color.
refused-scan-not-returned = El ticket se cerró antes de devolver este artículo.
refused-scan-other-screen = Había otra pantalla abierta. Vuelva a escanearlo.
refused-scan-wrong-key = Su código se escribió antes de otra tecla.
refund-key-cash = Devolver efectivo
refund-key-card = A la tarjeta
card-maybe-charged = Puede que se haya cobrado a esta tarjeta
card-maybe-refunded = Puede que se haya reembolsado a esta tarjeta
card-doubt-no-terminal = Esta caja no tiene un datáfono al que consultar. Elija «Resolver más tarde» y vuelva a cobrar { $amount }. Un cobro anterior se anulará cuando vuelva la otra caja.
card-refund-declined-hint = No se reembolsaron { $amount }. Reinténtelo o pida a un encargado otra forma de reembolso.
card-canceled = Se canceló el pago con tarjeta.
card-not-reversed = No se anuló el pago con tarjeta.
standalone-charge = Introduzca { $amount } en el datáfono
standalone-refund = Reembolse { $amount } en el datáfono
standalone-hint = Espere a que termine y elija el resultado que muestra.
standalone-fallback = Introduzca { $amount } en el datáfono independiente
standalone-fallback-hint = El datáfono conectado no responde. Espere a que termine el independiente y elija lo que muestre.
standalone-taken-over-hint = Puede que ya se haya hecho en la otra caja. Revise primero el último comprobante del datáfono.
standalone-approved = Aprobada
standalone-declined = No aprobado
outcome-no-change = { $amount }, sin cambio
outcome-approved-offline = { $amount }, aprobado sin conexión
outcome-finished = Finalizado
outcome-nothing-due = Nada que cobrar ni reembolsar
outcome-paid = Pagado
outcome-no-cash = No entregue efectivo
outcome-refunded = Reembolsado: { $amount }
outcome-refund-open = Falta reembolsar
outcome-voided = Anulado: { $amount }
outcome-refund-manually = Reembolse ahora donde se pagó: { $tenders }
outcome-collect-cash-back = Recupere del cliente el retiro de { $amount }.

## Receipts, exceptions, customers and short forms

action-receipts = Tickets
receipts-search = Número, importe, artículo, nombre o fecha
receipts-preview = Elija un ticket para verlo aquí.
receipts-older = Buscar tickets anteriores
receipts-none-recent = Ningún ticket reciente coincide. Añada una fecha o busque tickets anteriores.
receipts-none-here = No se encontró ningún ticket, pero a esta caja pueden faltarle los últimos de otras cajas.
receipts-voided = Anulado
receipts-print = Reimprimir
receipts-send = Enviar
receipts-invoice = Factura
invoice-issue = Emitir factura
invoice-issue-credit-note = Emitir rectificativa
invoice-address-hint = Separe las líneas con comas. Déjela vacía si el cliente ya tiene una guardada.
invoice-valid = Válida
invoice-canceled = Anulada
invoice-cancels = Anula { $number }
invoice-cancel = Anular documento
invoice-print = Imprimir
invoice-cancel-warning = Se emitirá un documento que lo anula, para enviarlo al cliente. La venta y su pago no cambian, y podrán facturarse de nuevo.
invoice-emailing = El documento se está enviando por correo.
invoice-billing-address = Dirección de facturación
invoice-billing-country = País
invoice-tax-number = Número de identificación fiscal
receipts-emailing = El ticket se enviará por correo electrónico.
receipts-void-warning = Anular el ticket { $receipt } revierte toda la venta de { $amount }. No se puede deshacer.
exceptions-none = No hay nada pendiente
exceptions-open = Problemas pendientes: { $count }. Revíselos en el back office.
access-changes-reviewed = Marcar como leído
access-changes-advice = Si no reconoce un cambio, deshágalo y retire la caja en la que se hizo.
access-changes = Cambios en el acceso a la tienda
exceptions-note = Nota (opcional)
customers-save = Guardar cliente
customers-saved = Se ha guardado el cliente.
date-help = Consulte un teléfono o un reloj e introduzca la fecha y la hora.
date-today = Fecha de hoy
date-time = Hora
date-confirm = Confirmar
date-invalid = Introduzca el día, el mes y el año completo.
date-time-invalid = Introduzca la hora y los minutos.
return-without-receipt = Devolución sin ticket
help-close = Cerrar
help-guide = Guía (en inglés)

## Items, custom amounts, tiles and stock

action-edit-item = Editar artículo
action-items = Artículos
action-custom-amount = Importe libre
scroll-indicator = Posición de desplazamiento
item-search-prompt = Escanee un artículo o escriba su nombre o código
item-archived = Archivado
item-archived-note = Este artículo está archivado. Restáurelo para volver a venderlo.
item-archive = Archivar
item-restore = Restaurar
item-save = Guardar
item-price = Precio
item-price-invalid = Revise el precio. Puede que tenga demasiados decimales.
item-price-next-sale = El cobro ya ha empezado: esta venta mantiene el precio anterior.
item-department = Sección
item-no-department = Sin sección
item-new-department = Nueva sección
item-department-name = Nombre de la nueva sección
item-untaxed = Sin impuesto
item-sold-by = Se vende por
item-unit-each = Unidad
item-unit-kg = Peso (kg)
item-unit-lb = Peso (lb)
item-unit-m = Metro
item-unit-l = Litro
item-unit-h = Hora
item-age = Edad mínima
item-no-age = Ninguna
item-age-invalid = Escriba una edad en años o deje el campo vacío.
item-barcode = Código de barras
item-barcodes = Códigos de barras
item-barcode-hint = Opcional. Un artículo sin código recibe una tecla.
item-add-barcode = Añadir un código de barras
item-remove = Quitar { $item }
item-was-saved = Guardado: { $item }, { $price }.
item-was-archived = El artículo { $item } está archivado y no se puede vender.
review-title = ¿Es correcto?
review-confirm = Sí, guardar
review-correct = Corregir
custom-amount-code = El código { $code } no está en el catálogo. Un gerente podrá darle nombre más tarde en «Artículos».
custom-amount-age = Hay que tener al menos { $years } años para comprar en esta sección.
custom-amount-quantity-invalid = Escriba una cantidad de 1 a 99.
items-help-title = Escanee o busque un artículo para editarlo
items-help = Un código desconocido crea un artículo nuevo. Los cambios se aplican en todas las cajas.
items-unknown = Vendidos sin nombre
items-unknown-help = Estos códigos se vendieron como importe libre. Elija uno para crear el artículo.
items-last-sold = Última venta
items-times-sold = Ventas
tiles-favorites = Favoritos
tiles-all = Todas
tiles-page = Página { $page } de { $pages }
tiles-previous-page = Teclas anteriores
tiles-next-page = Más teclas
variant-here = { $count } aquí
variant-elsewhere = { $count } fuera
stock-minimum = Stock mínimo
stock-cost = Coste unitario
stock-cost-of = Coste unitario de { $item }
stock-scan-next = Escaneados { $count } de { $total } códigos. Escanee los demás.
stock-transfer-recorded = El traspaso se ha registrado.
stock-age-now = Ahora mismo
stock-age-minutes = Hace { $count } min
stock-age-hours = Hace { $count } h
stock-packing-slip = Número de albarán (opcional)
stock-item = Artículo
stock-on-hand = Existencias
stock-change = Variación
stock-new-level = Nuevas existencias
stock-lot = Lote
stock-quantity-of = Cantidad de { $item }
stock-lot-of = Lote de { $item }
stock-quantity-invalid = Revise esta cantidad.
stock-empty = Escanee cada artículo o el albarán de otra tienda.
stock-full = La lista está llena. Guárdela y empiece otra.
stock-review = Revisar
stock-commit = Actualizar existencias
stock-rows = { $count ->
    [one] { $count } artículo
   *[other] { $count } artículos
}
stock-recorded = { $count ->
    [one] Se actualizaron las existencias de { $count } artículo.
   *[other] Se actualizaron las existencias de { $count } artículos.
}
stock-refused = { $count ->
    [one] { $count } artículo no se actualizó. Corríjalo o quítelo y vuelva a intentarlo.
   *[other] { $count } artículos no se actualizaron. Corríjalos o quítelos y vuelva a intentarlo.
}

action-back-office = Back office
office-subtitle = Informes, artículos y existencias en un navegador
office-import = Conecte el dispositivo con el archivo e impórtelo en Artículos.
import-where = ¿Dónde está su archivo?
import-where-detail = Sirve una hoja de cálculo o una exportación de su sistema anterior. Verá una vista previa antes de guardar.
import-elsewhere = En un teléfono o portátil
import-elsewhere-detail = Activa el acceso móvil y muestra un código para escanear en el wifi de la tienda.
import-here = En una memoria USB
import-here-detail = Abre la oficina en esta pantalla. Elija Artículos y luego Importar.
import-later = Más tarde
office-scan = 1. Escanee con el teléfono
office-scan-hint = Use el wifi de la tienda. En un portátil, abra { $address }
office-enter = 2. Introduzca el código
office-code = Código de seis dígitos
office-code-hint = Para conectar un dispositivo o aprobar un cambio.
office-code-unknown = Este código es incorrecto o ha caducado.
office-continue = Continuar
office-off = El acceso por teléfono está desactivado. Un gerente puede activarlo para toda la tienda.
office-starting = El acceso por teléfono se está iniciando. Si no aparece un código QR, revise la red de esta caja.
office-turn-on = Activar el acceso
office-turn-off = Desactivar el acceso
office-open-here = Abrir aquí
office-no-browser = Esta caja no tiene navegador.
office-no-browser-hint = Instale Chromium o use un teléfono o un portátil.
office-pair-title = ¿Conectar este dispositivo?
office-pair-text = Quedará conectado como { $name } durante 30 días. Continúe solo si es su propio dispositivo.
office-pair = Conectar
office-paired = El dispositivo está conectado.
office-change-title = ¿Aprobar este cambio?
office-change-author = Solicitado por { $name }
office-approve = Aprobar
office-approved = Aprobado. Continúe en el navegador.
office-decline = Rechazar
office-as-manager = Seguir como gerente

action-backup = Copias
backup-subtitle = Automáticas en cada cierre del día
backup-running = Copiando: { $value }. Puede seguir vendiendo.
backup-last = Última copia: { $value }
backup-overdue = La última copia tiene más de tres días: { $value }
backup-none = La tienda aún no tiene copia de seguridad.
backup-destination = Destino
backup-last-column = Última copia
backup-remove = Quitar
backup-add = Añadir un destino
backup-drive = Unidad USB
backup-plug-in = Conecte una
backup-folder = Carpeta
backup-folder-hint = La ruta completa de una carpeta en otro disco o en la red.
backup-start = Copiar ahora
backup-key = Clave de recuperación
backup-new-key = Sustituir la clave
backup-new-key-hint = Hágalo si robaron una caja o alguien más conoce la clave. Conserve la anterior: las copias antiguas la necesitan.

## Startup faults and Wi-Fi

start-failed = Esta caja no puede iniciarse
start-retrying = Sigue intentándolo automáticamente.
start-outdated = Necesita una actualización
start-update = Conéctela a internet o inserte una memoria USB con la actualización. Sus ventas se conservan.
start-disk-full = Su disco está lleno
start-free-space = Apáguela y vuelva a encenderla. Si el disco sigue lleno, pida a soporte que libere espacio.
start-disk-unusable = No puede leer o escribir sus datos
start-damaged = Sus datos están dañados
start-recover = Si tiene otra caja, vuelva a unirse a la tienda. Si no, empiece de nuevo y restaure una copia de seguridad.
start-in-use = Otro programa está usando sus datos
start-network = Su dirección o puerto de red no está disponible
start-options = Sus opciones de inicio son incorrectas
start-correct-options = Pida a quien la instaló que las corrija.
start-not-responding = No responde
start-restart = Espere unos minutos, apáguela y vuelva a encenderla. Si el mensaje vuelve, llame a soporte.
start-over = Empezar de nuevo
start-over-title = ¿Apartar los datos de esta caja?
start-over-text = La configuración empieza de nuevo. Los datos anteriores quedan en el disco para soporte, pero las ventas que solo tiene esta caja faltarán en los informes.
start-over-confirm = Tengo una copia u otra caja, o quiero una tienda vacía
start-over-unconfirmed = Confírmelo primero.
action-wifi = Wifi
wifi-search = Buscar de nuevo
wifi-none = No hay redes al alcance.
wifi-symbols = Toque Mayús dos veces para ver más símbolos.
wifi-unmanaged = El wifi no se puede configurar aquí. Use un cable de red o los ajustes del equipo.
wifi-no-adapter = Esta caja no tiene adaptador wifi. Use un cable de red.
wifi-wrong-password = La red no aceptó esta contraseña.
wifi-not-connected = No se pudo conectar. Revise la contraseña y el router e inténtelo de nuevo.
