# On-screen text of the register. French; all languages have the same ids, arguments, and order.

## Commands

do-submit = Entrée
do-submit-digits = ajoute : 12*code ou nom
do-help = Raccourcis
do-find = Rechercher
do-find-digits = le texte saisi
do-quantity = Quantité
do-quantity-digits = de la ligne choisie : 12
do-strike = Annuler
do-strike-digits = encore : rétablir
do-line = Ligne
do-customer = Client
do-customer-digits = numéro, téléphone ou nom
do-price = Remise
do-price-digits = 10% ou nouveau prix
do-hold = En attente
do-hold-digits = rappelle une vente
do-hold-list = Ventes en attente
do-returns = Retour
do-returns-digits = par n° de ticket
do-more = Plus
do-price-check = Prix ?
do-price-check-digits = par code article
do-card = Carte
do-card-digits = montant partiel : 20
do-total = Total
do-total-digits = 20 : espèces reçues ; encore : l'appoint
do-other-ways = Autre paiement
do-back = Retour
do-take-back = Annuler paiement, remise ou bon
do-print = Ticket
do-gift-receipt = Ticket cadeau
do-email = E-mail
do-approvals = Autoriser
do-state = Caisses et appareils
do-up = Haut
do-down = Bas
do-erase = Effacer
do-clear = Tout effacer
do-drawer = Tiroir
do-day = Journée, rapports
do-note = Note
do-reference = Référence
do-tax = Modifier la taxe
do-why = Détail du prix
do-newest-prices = Actualiser les prix
do-keep-quote = Devis
do-keep-order = Commande
do-void-sale = Annuler la vente
do-print-elsewhere = Imprimer ailleurs
do-training = Formation
do-customer-display = Écran client
do-look = Clair ou sombre
do-letters = Texte plus grand
do-calibrate = Calibrer l'écran
do-fullscreen = Plein écran
do-lock = Verrouiller
do-sign-out = Se déconnecter
do-no-sale = Ouvrir sans vente
do-drop = Prélèvement
do-pay-in = Apport
do-pay-out = Retrait
do-open-drawer = Fonds de caisse
do-assign-drawer = Attribuer le tiroir
do-count-drawer = Comptage de caisse
do-confirm-date = Date et heure
do-open-day = Ouvrir la journée
do-report-x = Rapport X
do-report-z = Rapport Z
do-close-day = Clôture de caisse
do-close-store = Clôture du magasin
do-stock = Stock
do-exceptions = À vérifier
do-receipt-number = Par numéro
do-invite = Ajouter une caisse
do-continue = Continuer sans une caisse
do-continue-help = Nécessite un directeur
do-name-item = Créer l'article
do-gift-card = Carte cadeau
do-points = Points
do-voucher = Bon d'achat
do-credit-note = Avoir
do-account = Sur compte
do-food-stamps = EBT
do-check = Chèque
do-foreign-cash = Devises
do-price-with = Prix selon paiement
do-refund-otherwise = Rembourser autrement
do-give-all-back = Annuler les paiements
do-cancel-card = Annuler
do-leave-card = Régler plus tard
do-other-customer = Autre client
do-new-customer = Nouveau client
do-unset-customer = Retirer de la vente
do-pay-account = Régler le compte
do-edit-customer = Modifier
do-purchases = Achats
do-merge-customer = Fusionner
do-erase-customer = Supprimer
do-last-receipt = Dernier ticket
do-return-loose = Sans ticket
do-empties = Consignes
do-void-receipt = Annuler le ticket
do-take-goods-back = Retourner

## Prompts

ask-code = Scannez ou tapez code, nom, 12×
ask-cash = Espèces reçues, ou scannez encore
ask-words = Tapez un nom ou un numéro
ask-number = Touchez ou tapez le numéro
ask-amount = Montant
ask-quantity = Quantité
ask-what = Type
ask-reason = Motif
ask-tax = Catégorie de taxe
ask-note = Note
ask-reference = Référence du client
ask-item = Scannez ou tapez l'article
ask-document = Pièce d'identité
ask-empties = Scannez la consigne : 6*code
ask-receipt = Numéro du ticket, par ex. 1-000042
ask-until = Date de fin, par ex. 2026-12-31
ask-name = Nom
ask-phone = Téléphone
ask-email = E-mail
ask-email-other = E-mail, si différent
ask-merge = Numéro de l'autre client
ask-gift-card = Scannez la carte
ask-voucher = Scannez le bon
ask-credit-note = Scannez l'avoir
ask-check = Numéro du chèque
ask-currency = Devise
ask-tender = Moyen de paiement
ask-float = Montant du fonds de caisse
ask-cashier = Matricule du caissier
ask-employee = Matricule
ask-sure = Confirmer
ask-stock-note = Bon de livraison, motif ou magasin
ask-approval = Autorisation requise
ask-approval-help = Un responsable saisit son matricule ici, ou autorise à une autre caisse.
ask-approver = Matricule du responsable
ask-pin = Code PIN
ask-pin-unlock = PIN pour continuer ; la vente est gardée
ask-close-window = Éteindre cette caisse ?
ask-close-window-help = Elle ne vendra plus avant le prochain démarrage. La vente ouverte est gardée.
ask-born = 1, 2 ou la date de naissance
ask-price = Saisissez le prix
ask-item-name = Nom de l'article
ask-today = Date du jour (JJ/MM/AAAA)
ask-time = Heure, par exemple 14:30
ask-weight = Poids en { $unit } ; Entrée lit la balance
ask-serial = Scannez le numéro de série
ask-lot = Scannez le lot
ask-piece = Scannez le choix du client
ask-calibrate = Posez une carte bancaire ici et ajustez le cadre.
optional = (facultatif)
ask-version = Quelle version appliquer ?
mark-exceptions = En attente du directeur
ask-decision = Résolution
ask-at-risk = Accepter hors ligne
ask-manager = Matricule du directeur
ask-continue-risk = Le magasin continuera sans { $names }. Les cartes cadeaux, coupons et remboursements qui y ont servi pourraient être acceptés à nouveau, jusqu'à { $limit } par caisse et par jour. Ses ventes seront ajoutées à son retour. Si possible, allumez-la ou reconnectez-la plutôt.
accept-risk = Accepter le risque
decided-in-order = Vérifié, conforme
decided-put-right = Corrigé
decided-ours = Garder celle du magasin
decided-theirs = Prendre celle du siège
decided-written-off = Passé en perte
yes = Oui

## Reasons

why-label = Étiquette du rayon
why-damaged = Abîmé ou date courte
why-match = Alignement de prix
why-other = Autre
why-left = Le client est parti
why-cannot-pay = Le client ne peut payer
why-mistake = Saisi par erreur
why-wrong-tender = Erreur de règlement
why-changed-mind = A changé d'avis
why-asked = Demande du client
why-work = Besoin du service
why-coins = Monnaie
why-look = Contrôle du tiroir
why-bill = Payer une facture
why-goods = Achats du magasin
why-miscounted = Mal compté
why-more = En prend plus
why-fewer = En prend moins
why-wrong-item = Mauvais article, neuf
why-broken = Défectueux
why-spoiled = Périmé
why-customer-asks = Le client le demande
why-no-card = Carte indisponible
why-terminal-silent = Terminal sans réponse
why-slip = Le client a un reçu
why-checked = Vérifié manuellement

## Choices

off-price = Nouveau prix
off-line-percent = % sur la ligne
off-line-amount = Montant sur la ligne
off-sale-percent = % sur la vente
off-sale-amount = Montant sur la vente
stock-receive = Réception
stock-count = Inventaire
stock-adjust = Ajustement
stock-in = Transfert entrant
stock-out = Transfert sortant
count-pieces = { $value } ×
count-foreign = { $value }, total
count-checks = Chèques, total
count-vouchers = Bons, total
tender-cash = Espèces
tender-card = Carte
tender-account = Sur compte
tender-any = Peu importe

## Notifications

told-full = Caisse occupée : saisie refusée.
told-full-hint = Attendez, puis ressaisissez.
told-dropped = { $count ->
    [one] { $count } saisie abandonnée.
   *[other] { $count } saisies abandonnées.
}
told-dropped-hint = Vérifiez la vente.
told-left-out = Non ajouté : { $item }
told-quantity = { $count } ×
told-quantity-hint = Scannez l'article.
told-removed = Annulé : { $item }
told-removed-hint = F4 à nouveau pour rétablir.
told-voided = Vente annulée : { $reason }
told-held = En attente : { $slip }
told-held-hint = F7 la rappelle, à n'importe quelle caisse.
told-give-back = Rendez { $amount }
told-too-young = Le client n'a pas l'âge requis.
told-coupon = Coupon : { $coupon }
told-coupon-hint = Utilisé s'il donne une remise.
told-customer = Client : { $name }
told-cash-moved = Enregistré : { $amount }
told-counted = Tiroir compté et fermé.
told-drawer-open = Le tiroir est ouvert.
told-float = Fonds de caisse : { $amount }
told-enter-again = À saisir de nouveau : { $item }
told-not-on-receipt = Ce ticket n'en contient plus. Touchez la ligne, ou revenez à la vente.
supervisor = Responsable
told-done = Fait.
told-no-second-screen = Branchez un second écran et redémarrez la caisse.
told-day-closed = Journée clôturée.
told-day-unreplicated = Journée clôturée. Ventes non transmises : { $count }
told-day-unreplicated-hint = Laissez cette caisse allumée jusqu’à sa reconnexion.
told-approved = Autorisé.
told-not-waiting = Le magasin n'attend aucune caisse.
told-continued = Le magasin fonctionne à nouveau.
told-continued-hint = Une caisse absente se reconnecte dès qu'elle est allumée.
told-exceptions = Le directeur a quelque chose à vérifier.
told-exceptions-hint = Demandez-lui de se connecter, à cette caisse ou à une autre.
told-printing = Envoyé à l'imprimante.
told-emailing = Le ticket sera envoyé à { $address }.
told-printing-hint = En attente si l'imprimante est occupée.
told-gift-card = Solde de la carte : { $holds }
told-last-change = Dernière vente : { $change } rendus
told-mark-goods = Choisissez d'abord les articles retournés.
told-no-badge = Cette étape ne demande pas de badge.
told-no-receipt = Pas encore de ticket.
told-scan-first = Scannez d'abord l'article.
told-your-number = Votre matricule est { $number }.
told-your-number-hint = Il sert à ouvrir la caisse, avec votre code. Scannez un article pour le vendre.
invited = À taper sur la nouvelle caisse, qui le demande au démarrage. Valable { $count } minutes, pour une caisse.
told-no-slips = Aucune vente en attente.
told-nobody-asks = Aucune autorisation en attente.
told-no-foreign-cash = Aucune autre devise ici.
told-nothing-to-take-back = Rien à annuler.
told-not-done-hint = Échec. Réessayez.
told-other-price-hint = Dites le nouveau total, puis appuyez.
told-paid-parts = Un paiement a déjà été encaissé.
told-paid-parts-hint = × annule un paiement.
not-signed-in = Connectez-vous d'abord.
not-locked = Déverrouillez d'abord.
not-answered = Répondez d'abord, ou Échap.
not-an-answer = Saisie non valide.
not-sold = { $count ->
    [one] { $count } scan non ajouté. Appuyez encore pour payer.
   *[other] { $count } scans non ajoutés. Appuyez encore pour payer.
}
not-sold-hint = Cherchez dans le sac.
hint-units = Encore { $count } : { $offer }
hint-different = { $count ->
    [one] Encore { $count } autre : { $offer }
   *[other] Encore { $count } autres : { $offer }
}
hint-amount = Pour { $count } de plus : { $offer }
not-sold-title = Non ajouté : { $code }
not-found-title = Article inconnu : { $code }
put-away = Ignorer
sure-quantity = Quantité { $count } ?
sure-cash = { $given } pour { $due } ?
sure-again = Même touche pour confirmer, ou ressaisissez.

## Screens

starting = Démarrage …
sign-in = Connexion
demo-employees = Employés de démo
demo-id = N°
demo-pin = PIN
demo-cashier = Caissier
demo-manager = Directeur
no-customer = Client : nom, téléphone ou carte
points = { $count ->
    [one] { $count } point
   *[other] { $count } points
}
tier-silver = Argent
tier-gold = Or
owes = doit { $amount }
items = { $count ->
    [one] { $count } article
   *[other] { $count } articles
}
lines = { $count ->
    [one] { $count } ligne
   *[other] { $count } lignes
}
other-parts = Autres paiements
would-save = économise { $amount }
saved = économisé { $amount }
tax = taxe { $amount }
deposit = consigne { $amount }
each = { $price } pièce
at-price = { $quantity } à { $price }
comes-back = retour
coupon = Coupon { $coupon }
discount = Remise { $off }
take-back = Annuler : { $what }
to-pay = À payer
still-to-pay = reste à payer
to-give-back = À rembourser
exact = Exact
give = Rendre { $amount }
other-ways = Carte cadeau, points, autre
keypad = 1 2 3
shift = Maj
space = espace
looking = Recherche …
nothing-found = Aucun résultat.
in-stock = En stock, d'après cette caisse
from-age = À partir de { $years } ans
age-question = Le client a-t-il { $years } ans ?
age-born = Né le { $day } ou avant
age-yes = Identité vérifiée
age-no = Refuser la vente
kit-left = Encore { $count } parmi : { $of }
receipt-of = { $receipt } du { $day }
all-came-back = tout rendu
returned-of = retour : { $count } sur { $left }
money-goes = Remboursement : { $ways }
charged-later = hors ligne, débit ultérieur
left-on-card = reste { $amount }
card-waiting = Insérez ou présentez la carte
card-busy = Paiement en cours ; scans en attente
card-cancelling = Annulation en cours …
card-doubt = Nouvel essai automatique. Si le client ne peut pas attendre : Régler plus tard.
card-declined = Paiement refusé : { $reason }
card-declined-hint = Réessayez ou changez de moyen de paiement.
give-back = À rendre
paid = Payé
next-customer = Scannez le client suivant
lane-slow = Caisse occupée …
waiting = { $count ->
    [one] { $count } saisie en attente ; rien n'est perdu.
   *[other] { $count } saisies en attente ; rien n'est perdu.
}
scans-wait = Scans en attente : { $count }

## Status

state-together = Connecté
state-catching-up = Synchronisation
state-partial = { $reachable } caisses sur { $lanes }
state-waiting = Allumez { $names }
state-waiting-many = Allumez { $count } caisses
state-waiting-detail = Vente possible. Touchez pour les détails.
state-alone = Hors ligne depuis { $since }. Vente possible.
state-alone-detail = { $count ->
    [one] { $count } vente à synchroniser. Cartes cadeaux, points et retours : avec un responsable.
   *[other] { $count } ventes à synchroniser. Cartes cadeaux, points et retours : avec un responsable.
}
state-stop = Hors service
stop-hint = Ne vendez pas ici. Autre caisse, et appelez un responsable.
in-training = Formation : ventes fictives
print-jobs-waiting = { $count ->
    [one] { $count } impression en attente.
   *[other] { $count } impressions en attente.
}
no-printer = Cette caisse n'a pas d'imprimante.
lane-this = cette caisse
lane-reached = connectée
lane-away = injoignable
lane-switched-off = éteinte
lane-awaited = nécessaire : allumez-la ou vérifiez son câble
head-office = Siège
hq-up-to-date = à jour
hq-behind = { $count ->
    [one] { $count } écriture à envoyer
   *[other] { $count } écritures à envoyer
}
hq-sales = { $count ->
    [one] { $count } vente à envoyer
   *[other] { $count } ventes à envoyer
}
hq-since = depuis { $time }
hq-syncing = { $lane } synchronise
hq-forked = une deuxième machine a fonctionné comme { $lane } ; ses ventes sont conservées à part
printer = Imprimante
warning = Avertissement

## Customer display

welcome = Bienvenue
thank-you = Merci
scan-receipt = Scannez pour votre ticket
your-change = Votre monnaie
card-or-cash = Carte ou espèces ?

## First-run setup

first-welcome = Bienvenue
first-speak = Langue
first-language = Français
first-what = Configurer cette caisse
first-new = Créer un magasin
first-join = Rejoindre un magasin
first-name = Nom du magasin
first-country = Pays
first-tax = Taxe de vente en pour cent, par exemple 8,25
first-person = Votre nom
first-pin = Choisissez un code de 4 à 8 chiffres
first-goods = Comment ajouter les articles ?
first-scan = Créer les articles en les scannant
first-sample = Essayer avec des articles d'exemple
first-code = Le code d'une autre caisse : Plus, Journée, Ajouter une caisse
first-lane = Nom de la caisse
first-wait = Un instant …
do-import = Importer des articles
do-take-over = Reprendre une vente
told-imported = Articles importés : { $count }
told-no-open-sales = Aucune autre caisse n'a de vente ouverte.
goods-again = Actualiser
goods-where = Un fichier CSV, sur une clé USB ou dans Téléchargements
goods-say-columns = Touchez les colonnes du nom et du prix
goods-import = Importer : { $count }
goods-left-out = Lignes ignorées : { $count }
goods-remarks = Remarques : { $count }
field-price = Prix
field-barcode = Code-barres
field-number = Référence
field-department = Rayon
field-tax = Taxe
field-option = Variante
field-age = Âge requis
field-none = Ignorée
country-us = États-Unis
country-ca = Canada
country-gb = Royaume-Uni
country-ie = Irlande
country-de = Allemagne
country-at = Autriche
country-ch = Suisse
country-fr = France
country-es = Espagne
country-mx = Mexique

sale-at-work = En cours
sale-stranded = Caisse injoignable
sale-paid = { $amount } payés
